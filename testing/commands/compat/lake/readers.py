# Other people's readers of Iceberg tables. Each line of the input names a function below and its arguments, as JSON.
# Whatever a reader finds becomes a table in DuckDB, where the tests compare it.
import functools, importlib.resources, json, os, sys
import duckdb, pyarrow

url, store = sys.argv[1], json.loads(sys.argv[2])
duck = duckdb.connect(config={"autoinstall_known_extensions": False, "autoload_known_extensions": False})
for extension in ("httpfs", "avro", "iceberg"):
    duck.load_extension(str(next(importlib.resources.files("duckdb_extension_" + extension).rglob("*.duckdb_extension"))))
duck.execute("SET TimeZone = 'UTC'")


@functools.cache
def pyiceberg():
    from pyiceberg.catalog.rest import RestCatalog
    return RestCatalog("blum", uri=url, **store)


@functools.cache
def spark():
    from pyspark.sql import SparkSession
    options = {f"spark.sql.catalog.blum.{name}": value for name, value in {"type": "rest", "uri": url, "cache-enabled": "false", **store}.items()}
    return SparkSession.builder.master("local[1]").config(map={
        **options,
        "spark.sql.catalog.blum": "org.apache.iceberg.spark.SparkCatalog",
        "spark.driver.extraClassPath": os.environ["ICEBERG_JARS"],
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1",
        "spark.sql.session.timeZone": "UTC",
        "spark.sql.shuffle.partitions": 1,
        "spark.ui.enabled": False,
        "spark.ui.showConsoleProgress": False,
    }).getOrCreate()


def clickhouse(table):
    import chdb
    place = pyiceberg().load_table(table).location().replace("s3:/", store["s3.endpoint"])
    query = f"SELECT * FROM icebergS3('{place}', '{store['s3.access-key-id']}', '{store['s3.secret-access-key']}')"
    return pyarrow.ipc.open_file(chdb.query(query, "Arrow").bytes()).read_all()


def sql(text):
    return duck.execute(text).fetchall()


def spark_sql(text):
    return [list(row) for row in spark().sql(text).collect()]


def read(reader, table):
    """Makes the rows that the reader finds the table `found`."""
    rows = {
        "duckdb": lambda: duck.sql(f"FROM blum.{table}"),
        "pyiceberg": lambda: pyiceberg().load_table(table).scan().to_arrow(),
        "spark": lambda: spark().table(f"blum.{table}").toArrow(),
        "clickhouse": lambda: clickhouse(table),
    }[reader]()
    duck.execute("CREATE OR REPLACE TABLE found AS FROM rows")


def missed(reader, table, columns):
    """The values of the table `expected` for which a query with a filter finds too few or too many rows."""
    def count(column, value):
        if reader == "duckdb":
            test, values = ("IS NULL", []) if value is None else ("= ?", [value])
            return len(duck.execute(f"SELECT id FROM blum.{table} WHERE {column} {test}", values).fetchall())
        if reader == "spark":
            return len(spark().sql(f"SELECT id FROM blum.{table} WHERE {column} <=> ?", [value]).collect())
        from pyiceberg.expressions import EqualTo, IsNull
        return len(pyiceberg().load_table(table).scan(IsNull(column) if value is None else EqualTo(column, value), ("id",)).to_arrow())
    counts = [(column, *row) for column in columns for row in sql(f"SELECT {column}, count(*) FROM expected GROUP BY 1")]
    return [[column, value] for column, value, wanted in counts if value == value and count(column, value) != wanted]


for line in sys.stdin:
    name, *arguments = json.loads(line)
    try:
        answer = {"result": globals()[name](*arguments)}
    except Exception as error:
        answer = {"error": f"{name} {arguments}: {error}"[:3000]}
    print("\nanswer " + json.dumps(answer, default=str), flush=True)
