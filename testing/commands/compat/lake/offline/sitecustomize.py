# With this folder in PYTHONPATH, a program's DuckDB has its extensions from their packages, and downloads none.
import importlib.resources
import duckdb

duckdb.sql("SET autoinstall_known_extensions = false")
for name in ("httpfs", "avro", "iceberg"):
    duckdb.load_extension(str(next(importlib.resources.files("duckdb_extension_" + name).rglob("*.duckdb_extension"))))
