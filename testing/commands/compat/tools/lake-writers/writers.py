# DuckDB and pyiceberg write through the catalog at the given URL, and both must read the same rows afterwards.
import importlib.resources
import sys
import unittest

import duckdb
import pyarrow
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.exceptions import TableAlreadyExistsError
from pyiceberg.types import StringType
from pyiceberg.view.metadata import ViewVersion

url = sys.argv.pop()
catalog = RestCatalog("lake", uri=url)


def connect(options=""):
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    for name in ("httpfs", "avro", "iceberg"):
        package = importlib.resources.files(f"duckdb_extension_{name}")
        connection.load_extension(str(next(package.rglob("*.duckdb_extension"))))
    connection.execute(f"ATTACH '' AS lake (TYPE iceberg, ENDPOINT '{url}', AUTHORIZATION_TYPE 'none'{options})")
    return connection


def rows(*pairs):
    return pyarrow.Table.from_pylist([{"id": key, "amount": amount} for key, amount in pairs])


class Writers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        catalog.create_namespace("shop")
        cls.database = connect()

    def setUp(self):
        self.duck = self.database.cursor()

    def expect(self, table, *expected):
        self.assertCountEqual(self.duck.execute(f"FROM lake.shop.{table}").fetchall(), expected)
        found = catalog.load_table(f"shop.{table}").scan().to_arrow().to_pylist()
        self.assertCountEqual([tuple(row.values()) for row in found], expected)

    def create(self, *tables):
        for table in tables:
            self.duck.execute(f"CREATE TABLE lake.shop.{table} AS SELECT 1::BIGINT AS id, 10::BIGINT AS amount")

    def test_duckdb_changes_rows(self):
        self.create("orders")
        self.duck.execute("INSERT INTO lake.shop.orders VALUES (2, 20), (3, 30)")
        self.duck.execute("UPDATE lake.shop.orders SET amount = 21 WHERE id = 2")
        self.duck.execute("DELETE FROM lake.shop.orders WHERE id = 3")
        self.duck.execute("ALTER TABLE lake.shop.orders ADD COLUMN note VARCHAR")
        self.duck.execute("ALTER TABLE lake.shop.orders RENAME TO sales")
        # DuckDB keeps the access key of the old name, which a rename revokes.
        self.duck = connect()
        self.expect("sales", (1, 10, None), (2, 21, None))
        self.duck.execute("DROP TABLE lake.shop.sales")
        self.assertFalse(catalog.table_exists("shop.sales"))

    def test_duckdb_commits_to_all_tables_or_none(self):
        self.create("debits", "credits")

        def begin(key):
            self.duck.execute("BEGIN")
            for table in ("debits", "credits"):
                self.duck.execute(f"INSERT INTO lake.shop.{table} VALUES ({key}, 0)")

        # After a conflict, DuckDB repeats a commit that only inserts, unless the tables forbid that.
        begin(3)
        catalog.load_table("shop.credits").append(rows((8, 80)))
        self.duck.execute("COMMIT")
        for table in ("debits", "credits"):
            catalog.load_table(f"shop.{table}").transaction().set_properties({"commit.retry.num-retries": "0"}).commit_transaction()
        for table in ("debits", "credits"):
            begin(2)
            catalog.load_table(f"shop.{table}").append(rows((9, 90)))
            self.assertRaisesRegex(duckdb.Error, "409|Conflict", self.duck.execute, "COMMIT")
        self.expect("debits", (1, 10), (3, 0), (9, 90))
        self.expect("credits", (1, 10), (3, 0), (8, 80), (9, 90))

    def test_duckdb_creates_a_table_in_a_transaction(self):
        self.duck.execute("BEGIN")
        self.create("discarded")
        self.duck.execute("ROLLBACK")
        self.assertFalse(catalog.table_exists("shop.discarded"))
        self.duck.execute("BEGIN")
        self.create("staged")
        self.duck.execute("ALTER TABLE lake.shop.staged ADD COLUMN note VARCHAR")
        self.duck.execute("COMMIT")
        self.expect("staged", (1, 10, None))

    def test_duckdb_refuses_a_transaction_that_it_would_have_to_split(self):
        self.create("open")
        self.duck.execute("BEGIN")
        self.create("archived")
        self.assertRaisesRegex(duckdb.Error, "atomically", self.duck.execute, "INSERT INTO lake.shop.open VALUES (2, 20)")
        self.duck.execute("ROLLBACK")
        self.assertFalse(catalog.table_exists("shop.archived"))
        self.expect("open", (1, 10))

    def test_without_staging_duckdb_commits_all_rows_or_none(self):
        self.duck = connect(", STAGE_CREATE_TABLES false")
        self.create("pending")
        self.duck.execute("BEGIN")
        self.create("done")
        self.duck.execute("INSERT INTO lake.shop.pending VALUES (2, 20)")
        catalog.load_table("shop.pending").append(rows((9, 90)))
        self.assertRaisesRegex(duckdb.Error, "409|Conflict", self.duck.execute, "COMMIT")
        self.expect("done")
        self.expect("pending", (1, 10), (9, 90))

    def test_pyiceberg_changes_rows(self):
        first = rows((1, 10), (2, 20))
        with catalog.create_table_transaction("shop.stock", first.schema) as transaction:
            transaction.append(first)
        table = catalog.load_table("shop.stock")
        table.manage_snapshots().create_tag(table.current_snapshot().snapshot_id, "first").commit()
        table.upsert(rows((2, 21), (3, 30)), join_cols=["id"])
        table.delete("id = 1")
        table.update_schema().add_column("note", StringType()).commit()
        table.update_spec().add_identity("id").commit()
        table.append(rows((4, 40)))
        self.expect("stock", (2, 21, None), (3, 30, None), (4, 40, None))
        self.assertEqual(table.scan(snapshot_id=table.refs()["first"].snapshot_id).count(), 2)

    def test_pyiceberg_stores_a_view(self):
        schema = rows((1, 10)).schema
        query = {"type": "sql", "dialect": "duckdb", "sql": "SELECT 1 AS id, 10 AS amount"}
        version = ViewVersion(schema_id=0, representations=[query], default_namespace=["shop"])
        catalog.create_view("shop.totals", schema, version)
        self.assertEqual(catalog.list_views("shop"), [("shop", "totals")])
        self.assertEqual(catalog.load_view("shop.totals").metadata.versions, [version])
        self.assertTrue(catalog.view_exists("shop.totals"))
        self.assertRaises(TableAlreadyExistsError, catalog.create_table, "shop.totals", schema)
        catalog.drop_view("shop.totals")
        self.assertFalse(catalog.view_exists("shop.totals"))


unittest.main()
