"""The PyPI package ksql-python-ng: with_ksql_ng.py GIVEN, where GIVEN is JSON (see clients.ts)."""
import json
import sys
import tempfile
import types as python_types

# The package imports telnetlib, which Python 3.13 has removed, for a function that is not called here.
sys.modules.setdefault("telnetlib", python_types.ModuleType("telnetlib"))

from checks import check, done, same
from given import WAIT_S, given, login, types
from ksql import KSQLAPI, utils
from ksql.errors import KSQLError
from ksql.upload import FileUpload

EARLIEST = {"auto.offset.reset": "earliest"}
ROWS = [types["row"], {**dict.fromkeys(types["row"]), "ID": 2, "BIG": -(2**63), "TEXT": "žuvis 🐟"}]
client = KSQLAPI(given["url"], timeout=WAIT_S)


def raised(kind, body):
    try:
        body()
    except kind as error:
        return error
    raise AssertionError(f"no {kind.__name__} was raised")


def element(piece):
    """Over HTTP/1.1 the client yields each chunk of the response as it is."""
    return json.loads(piece.strip("[],\n"))


def info():
    same("version", True, [int(part) for part in client.get_ksql_version().split(".")[:2]] >= [6, 1])
    same("setting", 1, [each["name"] for each in client.get_properties()].count("ksql.service.id"))


def create():
    client.ksql(f"CREATE STREAM ng_things ({types['columns']}) WITH (KAFKA_TOPIC='ng', PARTITIONS=1, FORMAT='JSON')")
    same("create_stream", True, client.create_stream("ng_texts", ["text varchar", "big bigint"], "ng", "JSON"))
    options = {"kafka_topic": "ng-large", "value_format": "AVRO", "conditions": "big > 0", "partition_by": "text"}
    same("create_stream_as", True, client.create_stream_as("ng_large", ["text", "big"], "ng_texts", **options))
    same("streams", ["NG_LARGE", "NG_TEXTS", "NG_THINGS"], sorted(utils.get_all_streams(client, "ng_")))
    same("format", "AVRO", utils.get_stream_info(client, "ng_large")["valueFormat"])
    same("an unknown stream", None, utils.get_stream_info(client, "nowhere"))


def create_table():
    same("create_table", True, client.create_table("ng_table", ["id int primary key", "big bigint"], "ng", "JSON", "id"))


def all_types():
    same("acknowledgements", ["ok", "ok"], [ack["status"] for ack in client.inserts_stream("ng_things", ROWS)])
    same("rows", ROWS, list(client.query("select * from ng_things", use_http2=True, parse=True)))


def pull_http1():
    header, *rows, last = json.loads("".join(client.query("select * from ng_things")))
    same("schema", ", ".join(f"`{name}` {kind}" for name, kind in zip(ROWS[0], types["types"])), header["header"]["schema"])
    same("rows", [list(row.values()) for row in ROWS], [each["row"]["columns"] for each in rows])
    same("last", {"finalMessage": "Query Completed"}, last)


def push_http1():
    header, *rows, last = client.query("select id from ng_things emit changes limit 2", stream_properties=EARLIEST)
    same("schema", "`ID` INTEGER", element(header)["header"]["schema"])
    same("rows", [[1], [2]], [element(each)["row"]["columns"] for each in rows])
    same("last", {"finalMessage": "Limit Reached"}, element(last))


def parse_http1():
    same("rows", [{"ID": 1}, {"ID": 2}], list(client.query("select id from ng_things", parse=True)))


def push_until_closed(use_http2):
    query = client.query("select id from ng_things emit changes", use_http2=use_http2)
    header = element(next(query))
    client.inserts_stream("ng_things", [{"id": 7}])
    row = next(query)
    same("row", [7], json.loads(row) if use_http2 else element(row)["row"]["columns"])
    query_id = header.get("header", header)["queryId"]
    same("closed", True, client.close_query(query_id))
    same("rows after the close", [], [piece for piece in query if "finalMessage" not in piece])
    same("closed again", False, client.close_query(query_id))


def errors():
    same("statement", 40001, raised(KSQLError, lambda: client.ksql("drop stream nowhere")).error_code)
    same("query to /ksql", 40002, raised(KSQLError, lambda: client.ksql("select * from ng_things")).error_code)
    error = raised(ValueError, lambda: list(client.query("select * from nowhere")))
    same("query", True, "400" in str(error) and "NOWHERE" in str(error))


def upload():
    with tempfile.NamedTemporaryFile("w", suffix=".ksql") as file:
        file.write("CREATE STREAM ng_copy AS\nSELECT id, big FROM ng_things;\nDESCRIBE ng_copy;\n")
        file.flush()
        results = FileUpload(given["url"], timeout=WAIT_S).upload(file.name)
    same("entities", ["currentStatus", "sourceDescription"], [each[0]["@type"] for each in results])


def drop():
    utils.drop_all_streams(client, "ng_")
    same("streams", [], utils.get_all_streams(client, "ng_"))


def with_login():
    secured = KSQLAPI(login["url"], api_key=login["user"], secret=login["password"], timeout=WAIT_S)
    same("entity", "streams", secured.ksql("show streams")[0]["@type"])
    same("rows", [], list(secured.query("select * from ksql_processing_log", use_http2=True, parse=True)))
    error = raised(ValueError, lambda: KSQLAPI(login["url"], api_key=login["user"], secret="wrong"))
    same("a wrong password", True, "401" in str(error))


check("get_ksql_version and get_properties", info)
check("ksql, create_stream, create_stream_as and get_stream_info", create)
check("create_table", create_table)
check("inserts_stream and query over HTTP/2, with all types and with nulls", all_types)
check("a pull query over HTTP/1.1", pull_http1)
check("a push query over HTTP/1.1 yields each row alone", push_http1)
check("parse=True over HTTP/1.1", parse_http1)
check("a push query over HTTP/1.1 until close_query", push_until_closed, False)
check("a push query over HTTP/2 until close_query", push_until_closed, True)
check("errors", errors)
check("FileUpload", upload)
check("drop_all_streams", drop)
check("login", with_login)
done()
