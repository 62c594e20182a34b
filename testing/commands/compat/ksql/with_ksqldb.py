"""The PyPI package ksqldb: with_ksqldb.py GIVEN, where GIVEN is JSON (see clients.ts)."""
import asyncio

import requests
from checks import check, done, eventually, same
from given import WAIT_S, given, login, types
from ksqldb import KSQLdbClient

EARLIEST = {"ksql.streams.auto.offset.reset": "earliest"}
ROWS = [types["row"], {**dict.fromkeys(types["row"]), "ID": 2, "BIG": 2**63 - 1, "TEXT": "žuvis 🐟"}]
client = KSQLdbClient(given["url"])


def properties():
    values = {each["name"]: each["value"] for each in client.get_properties()}
    same("the service's id", "default_", values["ksql.service.id"])


def statements():
    made = client.ksql(
        f"CREATE STREAM py_things ({types['columns']}) WITH (KAFKA_TOPIC='py', PARTITIONS=1, VALUE_FORMAT='JSON');"
        "CREATE TABLE py_counts AS SELECT id, COUNT(*) AS n FROM py_things GROUP BY id;",
        stream_properties=EARLIEST,
    )
    same("statuses", ["SUCCESS", "SUCCESS"], [each["commandStatus"]["status"] for each in made])
    for what, name in [("topics", "py"), ("streams", "PY_THINGS"), ("tables", "PY_COUNTS")]:
        same(f"{name} in {what}", 1, [each["name"] for each in client.ksql(f"show {what};")[0][what]].count(name))
    described = client.ksql("describe py_counts extended;")[0]["sourceDescription"]
    same("description", ("TABLE", 1, 1), (described["type"], described["partitions"], len(described["writeQueries"])))


def all_types():
    acks = client.inserts_stream("py_things", ROWS)
    same("acknowledgements", [{"status": "ok", "seq": 0}, {"status": "ok", "seq": 1}], acks)
    header, *rows = client.query_sync("select * from py_things;", stream_properties=EARLIEST, timeout=WAIT_S)
    same("types", types["types"], header["columnTypes"])
    same("rows", ROWS, [dict(zip(header["columnNames"], row)) for row in rows])


def by_key():
    pull = lambda: client.query_sync("select n from py_counts where id = 2;", timeout=WAIT_S)[1:]
    eventually(lambda: same("rows", [[1]], pull()), WAIT_S)


async def push():
    query = client.query_async("select id from py_things emit changes;", timeout=None)
    query_id = (await anext(query))["queryId"]
    count = 500
    acks = client.inserts_stream("py_things", [{"id": each} for each in range(count)])
    same("acknowledgements", list(range(count)), [ack["seq"] for ack in acks])
    same("rows", [[each] for each in range(count)], [await anext(query) for _ in range(count)])
    same("closed", True, client.close_query(query_id))
    same("rows after the close", [], [row async for row in query])
    same("closed again", False, client.close_query(query_id))


def errors():
    try:
        client.ksql("describe nowhere;")
        raise AssertionError("the statement was accepted")
    except requests.HTTPError as error:
        same("statement", (400, 40001), (error.response.status_code, error.response.json()["error_code"]))
    same("query", [40001], [each["error_code"] for each in client.query_sync("select *;", timeout=WAIT_S)])
    same("target", [40001], [each["error_code"] for each in client.inserts_stream("nowhere", [{"id": 1}])])
    acks = client.inserts_stream("py_things", [{"id": 1}, {"id": "one"}, {"id": 3}])
    same("rows", [("ok", 0), ("error", 1)], [(ack["status"], ack["seq"]) for ack in acks])
    acks = client.inserts_stream("py_things", [{"id": -1}, {"id": -2, "text": "x" * 2_000_000}, {"id": -3}])
    same("a row beyond the size of a record", [None, 40001], [ack.get("error_code") for ack in acks])
    same("written rows", [[-1]], client.query_sync("select id from py_things where id < 0;", timeout=WAIT_S)[1:])


def with_login():
    secured = KSQLdbClient(login["url"], api_key=login["user"], api_secret=login["password"])
    same("entity", "streams", secured.ksql("show streams;")[0]["@type"])


check("get_properties", properties)
check("ksql", statements)
check("inserts_stream and query_sync, with all types and with nulls", all_types)
check("query_sync by key", by_key)
check("query_async gets new rows until close_query", lambda: asyncio.run(push()))
check("errors", errors)
check("login", with_login)
done()
