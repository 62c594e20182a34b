#!/usr/bin/env python3
"""Prints the questions of sql/settings.jsonl: settings that change results, and which changes steps and sinks get.

  settings.py > questions.jsonl && run.py Oracle questions.jsonl ../../sql/settings.jsonl
"""
import json


def table(name, columns, **options):
    more = "".join(f", '{key}' = '{value}'" for key, value in (options or {"changelog": "I"}).items())
    return f"CREATE TABLE {name} ({columns}) WITH ('connector' = 'rows'{more})"


def case(name, setup, rows, sql, **more):
    asked = {"statements": [sql]} if sql.startswith("INSERT") else {"query": sql}
    print(json.dumps({"id": name, "explain": False, "setup": setup, "sources": {"t": rows}, **asked, **more}))


def timed(seconds):
    return [["+I", number, f"2026-01-01 00:00:{second:02}.000"] for number, second in enumerate(seconds)]


TIMED = table("t", "id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND")
case("sort-late", [TIMED], timed([21, 20, 20, 5, 30, 21, 25, 22, 40, 26, 31, 30]), "SELECT id FROM t ORDER BY ts")
case("watermark-interval", [TIMED], timed([1, 15, 5, 21, 6, 22, 7, 40, 25, 45, 26]),
     "SELECT window_start, COUNT(*) AS n FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '10' SECOND) GROUP BY window_start, window_end",
     config={"pipeline.auto-watermark-interval": "20 s"})
case("sort-default-limit", [table("t", "a INT")], [["+I", 3], ["+I", 1], ["+I", 2]], "SELECT a FROM t ORDER BY a",
     mode="batch", ordered=True, config={"table.exec.sort.default-limit": "2"})

KEYED = "a INT, b INT, c INT, PRIMARY KEY (a) NOT ENFORCED"
CHANGES = [["+I", 1, 1, 1], ["+I", 2, 1, 5], ["-U", 1, 1, 1], ["+U", 1, 2, 3], ["-U", 2, 1, 5], ["+U", 2, 1, 6], ["-D", 1, 2, 3]]
ALL, UPSERTS = "I,UB,UA,D", "I,UA,D"
for name, kinds, rows in [("all", ALL, CHANGES), ("upsert", UPSERTS, [row for row in CHANGES if row[0] != "-U"])]:
    source = table("t", KEYED, changelog=kinds)
    case(f"own-key-{name}-sum", [source], rows, "SELECT a, SUM(c) AS s FROM t GROUP BY a")
    case(f"own-key-{name}-count", [source], rows, "SELECT a, COUNT(*) AS n, MAX(c) AS m FROM t GROUP BY a")
    case(f"own-key-{name}-distinct", [source], rows, "SELECT DISTINCT a FROM t")
    case(f"own-key-{name}-wider", [source], rows, "SELECT a, b, SUM(c) AS s FROM t GROUP BY a, b")
    sink = table("o", "a INT, s INT, PRIMARY KEY (a) NOT ENFORCED", accepts=UPSERTS)
    case(f"own-key-{name}-sink", [source, sink], rows, "INSERT INTO o SELECT a, SUM(c) FROM t GROUP BY a")

OTHER_KEY = "b INT, c INT, PRIMARY KEY (b) NOT ENFORCED"
for mode in ["NONE", "FORCE"]:
    for number, (columns, kinds, rows, query) in enumerate([
        (KEYED, ALL, CHANGES, "b, c FROM t"),
        (KEYED, ALL, CHANGES, "b, c FROM t ON CONFLICT DO DEDUPLICATE"),
        (KEYED, ALL, CHANGES, "a, c FROM t"),
        (KEYED, "I", CHANGES[:2], "b, c FROM t ON CONFLICT DO DEDUPLICATE"),
        (f"{KEYED}, ts AS TO_TIMESTAMP_LTZ(c, 0), WATERMARK FOR ts AS ts", "I", CHANGES[:2], "b, c FROM t ON CONFLICT DO NOTHING"),
    ]):
        case(f"materialize-{mode.lower()}-{number}", [table("t", columns, changelog=kinds), table("o", OTHER_KEY, accepts=UPSERTS)],
             rows, f"INSERT INTO o SELECT {query}", config={"table.exec.sink.upsert-materialize": mode})
for number, (kinds, rows) in enumerate([(ALL, CHANGES), ("I", CHANGES[:2])]):
    case(f"retract-sink-key-{number}", [table("t", KEYED, changelog=kinds), table("o", OTHER_KEY, changelog=ALL)],
         rows, "INSERT INTO o SELECT b, c FROM t")

for name, type_, values in [
    ("row", "ROW<x INT NOT NULL>", [[1], None, [None], [2]]),
    ("array", "ARRAY<INT NOT NULL>", [[1], None, [None], [2]]),
    ("array-row", "ARRAY<ROW<x INT NOT NULL>>", [[[1]], [None], [[None]], [[2]]]),
]:
    for mode in ["ROWS", "ROWS_AND_COLLECTIONS"]:
        case(f"nested-null-{name}-{mode.lower()}", [table("t", f"r {type_}"), table("o", f"r {type_}")],
             [["+I", value] for value in values], "INSERT INTO o SELECT * FROM t",
             config={"table.exec.sink.nested-constraint-enforcer": mode, "table.exec.sink.not-null-enforcer": "DROP"})

case("insert-timestamps", [table("t", "a INT"), table("o", "x TIMESTAMP(3), y TIMESTAMP_LTZ(3), z ARRAY<TIMESTAMP(0)>")], [["+I", 1]],
     "INSERT INTO o SELECT TO_TIMESTAMP_LTZ(a, 0), TIMESTAMP '2026-01-01 00:00:00', ARRAY[TO_TIMESTAMP_LTZ(a, 0)] FROM t",
     config={"table.local-time-zone": "Asia/Tokyo"})
