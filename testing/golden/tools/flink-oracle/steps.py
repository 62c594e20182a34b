#!/usr/bin/env python3
"""Prints the questions of sql/steps.jsonl: queries for the planner's steps, over seeded input.

  steps.py > questions.jsonl && run.py Oracle questions.jsonl ../../sql/steps.jsonl
"""
import json, random

chance = random.Random(7)
PORTS = ["Oslo", "Riga", "Cork"]


def table(name, columns, **options):
    more = "".join(f", '{key.replace('_', '-')}' = '{value}'" for key, value in options.items())
    return f"CREATE TABLE {name} ({columns}) WITH ('connector' = 'rows'{more})"


def function(name):
    return f"CREATE TEMPORARY SYSTEM FUNCTION {name.lower()} AS 'oracle.Functions${name}'"


def time(second):
    return f"1970-01-01 00:00:{second:02}.000"


def changes(count, make, has_before=True):
    """Inserts, updates and deletes of rows whose first column is a key from 1 to 5."""
    rows, items = {}, []
    while len(items) < count:
        key = chance.randint(1, 5)
        old, new = rows.pop(key, None), [key, *make()]
        if old and chance.random() < 0.25:
            items.append(["-D", *old])
            continue
        if old and has_before:
            items.append(["-U", *old])
        items.append(["+U" if old else "+I", *new])
        rows[key] = new
    return items


def load():
    return [chance.choice(PORTS), chance.randint(1, 60)]


KEY = "PRIMARY KEY (id) NOT ENFORCED"
TIMED = "ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '4' SECOND"
SHORT = "code CHAR(4), seal BINARY(3), box ROW<label VARCHAR(3), kilos INT>"
SECONDS = [1, 3, 2, 6, 5, 9, 12, 11, 14, 21, 19, 24]
TABLES = {
    "ships": (table("ships", f"id INT, port STRING, tons INT, {KEY}", changelog="I,UB,UA,D"), changes(16, load)),
    "berths": (table("berths", f"id INT, port STRING, depth INT, {KEY}", changelog="I,UA,D"), changes(12, load, False)),
    "pilots": (table("pilots", f"id INT, port STRING, age INT, {KEY}", changelog="I,UA,D", key_only_deletes="true"), changes(12, load, False)),
    "calls": (table("calls", f"port STRING, tons INT, {TIMED}"), [["+I", *load(), time(s)] for s in SECONDS]),
    "tolls": (table("tolls", f"port STRING, fee INT, {TIMED}"), [["+I", *load(), time(s + 1)] for s in SECONDS[::2]] + [["+I", None, 7, time(26)]]),
    "fixes": (table("fixes", f"id INT, port STRING, {TIMED}", changelog="I,UB,UA,D"),
              [[kind, key, "Oslo", time(s)] for kind, key, s in [("+I", 1, 1), ("+I", 2, 2), ("+I", 3, 9), ("-D", 3, 9), ("-D", 1, 1), ("+I", 4, 30)]]),
    "radio": (table("radio", "port STRING, tons INT, pt AS PROCTIME()"), [["+I", *load()] for _ in range(8)]),
    "charts": (table("charts", "port STRING, depth INT", lookup="true"), [["+I", "Oslo", 12], ["+I", "Oslo", 40], ["+I", "Riga", 25]]),
    "logs": (table("logs", "id INT, op STRING, what STRING, port STRING"),
             [["+I", 1, "INSERT", "new", "Oslo"], ["+I", 2, "INSERT", "copy", "Riga"], ["+I", 1, "UPDATE_BEFORE", "was", "Oslo"],
              ["+I", 1, "UPDATE_AFTER", "is", "Cork"], ["+I", 2, "DELETE", "gone", "Riga"]]),
    "sensors": (table("sensors", f"room STRING, signal STRING, {TIMED}"),
                [["+I", room, signal, time(s)] for s, room, signal in [
                    (1, "hall", "move"), (2, "attic", "ring"), (3, "hall", "move"), (7, "attic", "move"), (8, "attic", "stay"), (11, "hall", "ring"),
                    (12, "hall", "hush"), (13, "attic", "move"), (14, "attic", "ring"), (15, "attic", "off"), (21, "hall", "move"), (26, "attic", "ring")]]),
    # These values do not keep to the lengths of their types.
    "crates": (table("crates", SHORT), [["+I", "AB", "01", ["x", 1]], ["+I", "ABCDEFG", "0102030405", ["fragile", None]], ["+I", None, None, None],
                                        ["+I", "ABCD", "010203", [None, 3]]]),
}


def case(name, sql, reads, setup=(), **more):
    """A query or a list of statements over the tables in `reads`, whose items come in a seeded order."""
    sources = {each: TABLES[each][1] for each in reads.split()}
    order = [each for each, items in sources.items() for _ in items]
    if "charts" not in sources:
        random.Random(name).shuffle(order)
    for each, items in sources.items():  # the two halves of an update stay together
        places = [at for at, read in enumerate(order) if read == each]
        for index, item in enumerate(items):
            if item[0] == "-U":
                order.insert(places[index] + 1, order.pop(places[index + 1]))
                places = [at for at, read in enumerate(order) if read == each]
    asked = {"query": sql} if isinstance(sql, str) else {"statements": sql}
    print(json.dumps({"id": f"steps-{name}", "group": "steps", **more, "setup": [*(TABLES[each][0] for each in sources), *setup], "sources": sources,
                      **({"order": order} if len(sources) > 1 else {}), **asked, "explain": False}))


def sink(columns, **options):
    return [table("target", columns, **options)]


def tumble(name):
    return f"TABLE(TUMBLE(TABLE {name}, DESCRIPTOR(ts), INTERVAL '10' SECOND))"


UPSERTS = {"accepts": "I,UA,D"}
for kind in ["INNER", "LEFT", "RIGHT", "FULL"]:
    case(f"{kind.lower()}-join-of-upserts", [f"INSERT INTO target SELECT b.id, b.depth, p.age FROM berths b {kind} JOIN pilots p ON b.id = p.id"], "berths pilots",
         sink("id INT, depth INT, age INT" + (f", {KEY}" if kind in ("INNER", "LEFT") else ""), **(UPSERTS if kind in ("INNER", "LEFT") else {})))
case("join-with-condition", ["INSERT INTO target SELECT s.id, s.tons, b.depth FROM ships s LEFT JOIN berths b ON s.id = b.id AND s.tons > b.depth"],
     "ships berths", sink(f"id INT, tons INT, depth INT, {KEY}", **UPSERTS))
THREE = "s.id, s.tons, b.depth, p.age FROM ships s JOIN berths b ON s.id = b.id LEFT JOIN pilots p ON s.id = p.id"
case("three-tables", f"SELECT /*+ STATE_TTL('s' = 'PT2H', 'b' = '3 d') */ {THREE}", "ships berths pilots")
case("three-tables-at-once", [f"INSERT INTO target SELECT {THREE}"], "ships berths pilots", sink(f"id INT, tons INT, depth INT, age INT, {KEY}", **UPSERTS),
     config={"table.optimizer.multi-join.enabled": "true"}, brief=True)
case("join-of-aggregates", "SELECT a.port, a.most, b.n FROM (SELECT port, MAX(tons) AS most FROM calls GROUP BY port) a "
     "JOIN (SELECT port, COUNT(*) AS n FROM tolls GROUP BY port) b ON a.port = b.port AND a.most > b.n * 10", "calls tolls")
case("join-by-widened-key", "SELECT s.id, n FROM ships s JOIN (SELECT port, COUNT(*) AS n FROM tolls GROUP BY port) t ON s.id = t.n", "ships tolls")
case("join-by-expression", "SELECT * FROM radio_view r JOIN (SELECT port, depth FROM berths) b ON r.tons / 20 = b.depth / 20", "radio berths",
     ["CREATE VIEW radio_view AS SELECT port, tons FROM radio"])
case("semi-join", "SELECT id, tons FROM ships WHERE port IN (SELECT port FROM berths)", "ships berths")
case("semi-join-by-expression", "SELECT id FROM ships WHERE tons / 20 IN (SELECT depth / 20 FROM berths)", "ships berths")
for kind in ["INNER", "LEFT"]:
    case(f"{kind.lower()}-lookup-with-conditions", f"SELECT r.port, r.tons, c.depth FROM radio r {kind} JOIN charts FOR SYSTEM_TIME AS OF r.pt AS c "
         "ON r.port = c.port AND r.tons > 10 AND c.depth < r.tons", "charts radio")
    case(f"{kind.lower()}-window-join", f"SELECT c.port, c.tons, t.fee, c.window_end FROM (SELECT * FROM {tumble('calls')}) c {kind} JOIN (SELECT * FROM {tumble('tolls')}) t "
         "ON c.window_start = t.window_start AND c.window_end = t.window_end AND c.port = t.port", "calls tolls")

for unit in ["ROWS", "RANGE"]:
    case(f"over-{unit.lower()}-by-value", f"SELECT id, tons, SUM(tons) OVER (PARTITION BY port ORDER BY tons {unit} UNBOUNDED PRECEDING) AS below FROM ships", "ships")
case("over-rows-out-of-order", "SELECT port, tons, SUM(tons) OVER (ORDER BY ts ROWS 2 PRECEDING) AS recent FROM calls", "calls")
case("over-range-out-of-order", "SELECT port, tons, SUM(tons) OVER (ORDER BY ts RANGE INTERVAL '3' SECOND PRECEDING) AS recent FROM calls", "calls")
TABLES["tides"] = (table("tides", "port STRING, level INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts"),
                   [["+I", PORTS[s % 2], s * 3, time(s)] for s in [2, 4, 9, 6, 5, 12, 8, 7, 13, 10, 20]])
case("over-rows-behind-watermark", "SELECT port, level, SUM(level) OVER (PARTITION BY port ORDER BY ts ROWS 2 PRECEDING) AS recent FROM tides", "tides")
case("pattern-by-arrival", "SELECT * FROM radio MATCH_RECOGNIZE (ORDER BY pt MEASURES L.tons AS low, H.tons AS high AFTER MATCH SKIP PAST LAST ROW "
     "PATTERN (L H) DEFINE H AS H.tons > L.tons)", "radio", brief=True)
case("sort-by-arrival", "SELECT port, tons FROM radio ORDER BY pt", "radio", brief=True)
case("sort-by-hidden-column", "SELECT port FROM calls ORDER BY tons * -1, 1 LIMIT 3", "calls")
case("top-of-rising-counts", "SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY port ORDER BY n DESC) AS place FROM "
     "(SELECT port, tons / 30 AS class, COUNT(*) AS n FROM calls GROUP BY port, tons / 30)) WHERE place <= 1", "calls")
for name, order, last in [("window-top", "tons", 2), ("window-first", "ts", 1), ("window-last", "ts DESC", 1)]:
    case(name, "SELECT port, tons, window_end, place FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end, port "
         f"ORDER BY {order}) AS place FROM {tumble('calls')}) WHERE place <= {last}", "calls")
case("session-with-deletes", "SELECT port, window_start, window_end, COUNT(*) AS n FROM TABLE(SESSION(TABLE fixes PARTITION BY port, DESCRIPTOR(ts), "
     "INTERVAL '3' SECOND)) GROUP BY port, window_start, window_end", "fixes")
for name, window in [("hop", "HOP(TABLE calls, DESCRIPTOR(ts), INTERVAL '5' SECOND, INTERVAL '10' SECOND)"),
                     ("cumulate", "CUMULATE(TABLE calls, DESCRIPTOR(ts), INTERVAL '5' SECOND, INTERVAL '15' SECOND)")]:
    case(f"{name}-with-distinct", f"SELECT window_start, window_end, COUNT(DISTINCT port) AS ports, SUM(tons) AS total FROM TABLE({window}) "
         "GROUP BY window_start, window_end", "calls", config={"table.optimizer.distinct-agg.split.enabled": "true"})
case("variance", "SELECT port, VAR_SAMP(tons) AS spread FROM calls GROUP BY port", "calls", brief=True)
case("bitmap-aggregates", "SELECT " + ", ".join(f"BITMAP_TO_STRING(BITMAP_{op}_AGG(b)) AS all_{op}, BITMAP_{op}_CARDINALITY_AGG(b) AS count_{op}" for op in ["AND", "OR", "XOR"])
     + ", SUM(n) AS n FROM (SELECT BITMAP_BUILD_AGG(tons / 10) AS b, BITMAP_BUILD_CARDINALITY_AGG(tons / 10) AS n FROM calls GROUP BY port)", "calls", brief=True)
case("values", "SELECT v.n, w.m, (SELECT 4) AS four FROM (VALUES (1, 'a'), (2, 'b')) AS v (n, s), (SELECT 3 AS m) w", "", brief=True)
case("union-in-brackets", "(SELECT port FROM calls) UNION ALL (SELECT port FROM tolls)", "calls tolls")
case("filter-on-key", "SELECT id, tons FROM ships WHERE id > 2", "ships", config={"table.exec.source.cdc-events-duplicate": "true"})

case("to-changelog", "SELECT * FROM TO_CHANGELOG(input => TABLE ships)", "ships")
case("to-changelog-mapped", "SELECT * FROM TO_CHANGELOG(input => TABLE ships, op => DESCRIPTOR(kind), "
     "op_mapping => MAP['INSERT, UPDATE_AFTER', 'put', 'DELETE', 'drop'])", "ships")
case("to-changelog-unknown-kind", "SELECT * FROM TO_CHANGELOG(input => TABLE ships, op_mapping => MAP['MERGE', 'm'])", "ships")
case("from-changelog", "SELECT id, port FROM FROM_CHANGELOG(input => TABLE logs)", "logs")
case("from-changelog-mapped", "SELECT id, port FROM FROM_CHANGELOG(input => TABLE logs, op => DESCRIPTOR(what), "
     "op_mapping => MAP['new, copy', 'INSERT', 'was', 'UPDATE_BEFORE', 'is', 'UPDATE_AFTER', 'gone', 'DELETE'])", "logs")

for mode, nested in [("TRIM_PAD", "ROWS"), ("TRIM_PAD", "IGNORE"), ("TRIM_PAD", "ROWS_AND_COLLECTIONS"), ("ERROR", "ROWS")]:
    case(f"lengths-{mode}-{nested}".lower().replace("_", "-"), ["INSERT INTO target SELECT * FROM crates"], "crates", sink(SHORT),
         config={"table.exec.sink.type-length-enforcer": mode, "table.exec.sink.nested-constraint-enforcer": nested})
case("widened-key", ["INSERT INTO target SELECT id, tons FROM ships"], "ships", sink("id BIGINT CONSTRAINT pk PRIMARY KEY NOT ENFORCED, tons INT", **UPSERTS))
case("widened-string-key", ["INSERT INTO target SELECT CAST(port AS VARCHAR(9)), COUNT(*) FROM (SELECT CAST(port AS CHAR(4)) AS port FROM calls) GROUP BY port"],
     "calls", sink("port VARCHAR(9) PRIMARY KEY NOT ENFORCED, n BIGINT", **UPSERTS))
case("other-key", ["INSERT INTO target SELECT port, tons FROM ships ON CONFLICT DO DEDUPLICATE"], "ships", sink("port STRING PRIMARY KEY NOT ENFORCED, tons INT", **UPSERTS))
case("statement-set", ["EXECUTE STATEMENT SET BEGIN INSERT INTO target SELECT tons FROM calls; INSERT INTO names SELECT port FROM calls WHERE tons > 30; END"],
     "calls", [*sink("tons INT"), table("names", "port STRING")])

case("own-aggregate", "SELECT port, turnover(tons, id) AS total FROM ships GROUP BY port", "ships", [function("Turnover")])
case("own-aggregate-over", "SELECT port, turnover(tons, 2) OVER (PARTITION BY port ORDER BY ts ROWS 1 PRECEDING) AS total FROM calls", "calls", [function("Turnover")])
case("function-alone", "SELECT * FROM hello()", "", [function("Hello")], brief=True)
case("function-beside-table", "SELECT fee, g FROM tolls, LATERAL TABLE(hello()) AS h (g)", "tolls", [function("Hello")])
case("process-rows", "SELECT * FROM echo(input => TABLE tolls, times => 2)", "tolls", [function("Echo")])
case("process-two-tables", "SELECT * FROM balance(credits => TABLE calls PARTITION BY port, debits => TABLE tolls PARTITION BY port)", "calls tolls", [function("Balance")])
for name, partition in [("process-timers", " PARTITION BY room"), ("process-timers-unpartitioned", "")]:
    case(name, f"SELECT * FROM alarm(input => TABLE sensors{partition}, on_time => DESCRIPTOR(ts))", "sensors", [function("Alarm")])
case("async-scalar", ["INSERT INTO target SELECT port, squared(fee) FROM tolls WHERE squared(fee + 1) > 400"], "tolls", [*sink("port STRING, n INT"), function("Squared")])
case("async-table", ["INSERT INTO target SELECT fee, letter FROM tolls, LATERAL TABLE(letters(COALESCE(port, '??'), 2)) AS l (letter)"], "tolls",
     [*sink("fee INT, letter STRING"), function("Letters")])
