# Reads files with Python's libraries. Each line of the input is "READER PATH", and each line of the output has that
# file's rows as JSON, or the reader's error. Numbers and bytes are tagged, so that JSON changes none of them.
import decimal
import json
import sys
import uuid

import duckdb
import fastavro
import pyarrow
import pyarrow.parquet

UNIT_NS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1, "day": 86400 * 10**9}


def counted(unit):
    # Python's datetime ends at the year 9999 and at microseconds, so times stay counts of the file's own unit.
    return lambda count, *schemas: {"$number": str(count), "$unit": str(UNIT_NS[unit])}


fastavro.read.LOGICAL_READERS.update(
    {
        "int-date": counted("day"),
        "int-time-millis": counted("ms"),
        "long-time-micros": counted("us"),
        **{f"long-{local}timestamp-millis": counted("ms") for local in ("", "local-")},
        **{f"long-{local}timestamp-micros": counted("us") for local in ("", "local-")},
    }
)


def from_arrow(scalar):
    kind = scalar.type
    if not scalar.is_valid:
        return None
    if pyarrow.types.is_temporal(kind):
        return counted(getattr(kind, "unit", "day"))(scalar.value)
    if pyarrow.types.is_struct(kind):
        return {name: from_arrow(each) for name, each in scalar.items()}
    if pyarrow.types.is_list(kind) or pyarrow.types.is_large_list(kind):
        return [from_arrow(each) for each in scalar.values]
    return scalar.as_py()


def rows_of(table):
    return [{name: from_arrow(table[name][at]) for name in table.column_names} for at in range(table.num_rows)]


def refuse(word):
    raise ValueError(f"{word} is invalid JSON")


def read(reader, path):
    if reader == "pyarrow":
        return rows_of(pyarrow.parquet.ParquetFile(path).read())
    if reader == "DuckDB":
        return rows_of(duckdb.read_parquet(path).to_arrow_table())
    with open(path, "rb") as file:
        if reader == "pyiceberg":
            from pyiceberg.catalog.rest import RestCatalog

            url, table = file.read().decode().split()
            return rows_of(RestCatalog("blum", uri=url).load_table(table).scan().to_arrow())
        if reader == "fastavro":
            return list(fastavro.reader(file))
        return [json.loads(line, parse_float=decimal.Decimal, parse_constant=refuse) for line in file]


def tagged(value):
    if isinstance(value, dict):
        return {key: tagged(each) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [tagged(each) for each in value]
    if isinstance(value, bytes):
        return {"$bytes": value.hex()}
    if isinstance(value, (int, float, decimal.Decimal)) and not isinstance(value, bool):
        return {"$number": str(value)}
    return str(value) if isinstance(value, uuid.UUID) else value


for line in sys.stdin:
    try:
        response = {"rows": tagged(read(*line.rstrip("\n").split(" ", 1)))}
    except Exception as error:
        response = {"error": f"{type(error).__name__}: {error}"}
    print(json.dumps(response), flush=True)
