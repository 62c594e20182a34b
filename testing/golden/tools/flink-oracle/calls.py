#!/usr/bin/env python3
"""Prints the questions of sql/calls.jsonl: each built-in function over a table of ordinary and edge values.

  calls.py > questions.jsonl && run.py Oracle questions.jsonl ../../sql/calls.jsonl
"""
import itertools, json


def case(name, columns, rows, exprs, **more):
    table = {"columns": [c.split(" ", 1) for c in columns], "rows": [list(r) for r in rows]} if columns else {}
    print(json.dumps({"id": f"calls-{name}", "group": "calls", **more, **table, "exprs": exprs}, ensure_ascii=False))


def each(form, *choices):
    """The form, filled with every combination of the choices."""
    return [form.format(*picked) for picked in itertools.product(*choices)]


case("arrays", ["a ARRAY<INT>", "b ARRAY<INT>", "n INT"],
     [[[8, 5, 8, None, 13], [13, None, 21], 8], [[], [4], 4], [None, [4], 1], [[6, 6], None, None], [[None, 2], [2, 2], None]],
     each("ARRAY_{}(a)", ["DISTINCT", "MAX", "MIN", "REVERSE", "SORT"])
     + each("ARRAY_{}(a, n)", ["POSITION", "REMOVE", "CONTAINS", "APPEND", "PREPEND", "SLICE"])
     + each("ARRAY_{}(a, b)", ["UNION", "INTERSECT", "EXCEPT", "CONCAT"])
     + each("ARRAY_SORT(a, {}, {})", ["TRUE", "FALSE"], ["TRUE", "FALSE"])
     + ["ARRAY_SLICE(a, 2, n)", "ARRAY_CONTAINS(a, NULL)", "ARRAY_SLICE(a, NULL)", "ARRAY_UNION(a, NULL)", "ARRAY_APPEND(a, CAST(NULL AS INT))", "ARRAY_MAX(n)", "ARRAY_JOIN(a, '-')", "ARRAY_UNION(a, n)",
        "ARRAY_CONCAT(a, n)", "ARRAY_POSITION(a, 'x')", "CAST(a AS ARRAY<STRING>)", "CAST(a AS ARRAY<DOUBLE>)"])
case("nested-arrays", ["w ARRAY<STRING>", "r ARRAY<ROW<ok BOOLEAN, d DATE>>", "s STRING"],
     [[["elm", None, "ash", "elm"], [[True, "2031-05-06"], [True, "2031-05-06"], None], "/"], [[], [], ""], [None, None, "+"], [["oak"], [[False, None]], None]],
     ["ARRAY_JOIN(w, s)", "ARRAY_JOIN(w, s, '?')", "ARRAY_JOIN(w, ', ', s)", "ARRAY_MAX(w)", "ARRAY_DISTINCT(w)", "ARRAY_DISTINCT(r)",
      "ARRAY_UNION(r, r)", "ARRAY_POSITION(r, r[1])", "ARRAY_REMOVE(r, r[1])", "ARRAY_INTERSECT(w, ARRAY['elm', 'fir'])",
      "ARRAY_CONTAINS(r, (TRUE, DATE '2031-05-06'))", "ARRAY_APPEND(r, (FALSE, DATE '1999-01-02'))", "ARRAY[r[1], ROW(1, 2)]", "ARRAY[w, r]"])
case("maps", ["m MAP<STRING, INT>", "o MAP<STRING, INT>", "f FLOAT", "i INT"],
     [[[["tea", 4]], [["tea", 9]], 0.5, 3], [[["rye", None]], [], None, 7], [None, [["oat", 1]], 2.25, None], [[], None, 1, 1]],
     each("MAP_{}(m)", ["KEYS", "VALUES", "ENTRIES"]) + ["MAP_UNION(m, o)", "MAP_UNION(m)", "MAP_UNION(m, i)", "MAP_KEYS(i)",
     "CAST(m AS MAP<STRING, STRING>)", "CAST(m AS MAP<CHAR(2), BIGINT>)", "CAST(m AS MAP<STRING, BOOLEAN>)", "TRY_CAST(MAP['k', CAST(f AS STRING)] AS MAP<INT, DATE>)", "IFNULL(m, o)", "ARRAY[i, f]", "ARRAY[f, i]", "COALESCE(i, f)"])

A, B = "BITMAP_BUILD(a)", "BITMAP_BUILD(b)"
case("bitmaps", ["a ARRAY<INT>", "b ARRAY<INT>"],
     [[[70, 3, 3, None, 65540], [3, 4, 5]], [[], [-2, 9]], [None, [1]], [list(range(40, 90)), list(range(60, 70))],
      [[k * 65536 + n for k in range(5) for n in range(12)], None]],
     each("BITMAP_TO_STRING(BITMAP_{}(" + A + ", " + B + "))", ["AND", "OR", "XOR", "ANDNOT"])
     + each("BITMAP_{}({})", ["CARDINALITY", "TO_ARRAY", "TO_BYTES"], [A, B])
     + [f"BITMAP_TO_ARRAY(BITMAP_FROM_BYTES(BITMAP_TO_BYTES({A})))", f"CAST({B} AS STRING)", f"CAST({B} AS BYTES)",
        f"CAST({B} AS VARBINARY(9))", "BITMAP_BUILD(a[1])", "BITMAP_CARDINALITY(a)"])
case("dense-bitmap", ["a ARRAY<INT>"], [[list(range(0, 8400, 2))]],
     [f"BITMAP_CARDINALITY(BITMAP_FROM_BYTES(BITMAP_TO_BYTES({A})))", f"MD5(DECODE(BITMAP_TO_BYTES({A}), 'ISO-8859-1'))"])
case("broken-bitmap", ["y BYTES"], [["0a0b0c"]], ["BITMAP_TO_STRING(BITMAP_FROM_BYTES(y))"])

case("strings", ["s STRING", "p STRING", "n INT"],
     [["harbour", "har", 2], ["harbour", "our", 9], ["  né 🌊 ", " ", 4], ["", "", 0], [None, "x", 1], ["4071", None, None], ["abab", "ba", -1]],
     each("{}(s, p)", ["STARTSWITH", "ENDSWITH", "BTRIM", "RTRIM", "LTRIM", "CONCAT", "REGEXP_COUNT"])
     + each("{}(s)", ["BTRIM", "RTRIM", "REVERSE", "HEX", "IS_DIGIT", "SHA1", "SHA224", "SHA512", "HASH_CODE"])
     + ["TRANSLATE(s, p, 'XY')", "TRANSLATE(s, 'abr', p)", "TRANSLATE(s, 'aa🌊', '123')", "REPLACE(s, p, '_')", "REPLACE(s, 'a', p)",
        "LEFT(s, n)", "RPAD(s, n, '.')", "ELT(n, s, p)", "ELT(n, 'one')", "ELT(s, p)", "ELT(n, n, s)", "BIN(n)", "HEX(n)",
        "STARTSWITH(s, n)", "TRANSLATE(n, p, p)", "CONCAT(s, '|', p)", "s LIKE ''", "s LIKE 'h_rb_ur'", "s LIKE '%a_b%'",
        "s LIKE p ESCAPE SUBSTRING('!!', 1, 1 + 0 * CHAR_LENGTH(COALESCE(s, '')))", "CONCAT('it''s ', s)", "ATAN2(n, 2)", "PI() * n",
        "TYPEOF(s, TRUE)", "TYPEOF(s, n > 0)", "GREATEST(s, n)", "LEAST(n, DATE '2030-01-01')"])
case("bytes", ["y BYTES", "z BYTES", "s STRING"], [["c3a96c616e", "c3a9", "6f6b"], ["ff00", "00", "zz"], ["", "", "f"], [None, "01", None]],
     ["STARTSWITH(y, z)", "ENDSWITH(y, z)", "STARTSWITH(y, s)", "ELT(2, y, z)", "UNHEX(s)", "ENCODE(s, 'UTF-8')", "DECODE(z, 'UTF-8')",
      "CAST(y AS VARBINARY(3))", "CAST(y AS BINARY(3))", "CAST(s AS VARBINARY(1))"])
case("patterns", ["s STRING", "p STRING"], [["k9-m42", "([a-z])(\\d)(x)?"], ["k9🌊", "q*"], ["k9", "(k"], ["a-b", "[a\\-]"], [None, "a"], ["a", None]],
     ["REGEXP_COUNT(s, p)", "REGEXP_INSTR(s, p)", "REGEXP_SUBSTR(s, p)"] + each("REGEXP_EXTRACT_ALL(s, p, {})", [0, 2, 3, 4, -1]))
case("like-escapes", ["s STRING"], [["5%"]], ["s LIKE '5!%' ESCAPE '!'", "s LIKE '5!x' ESCAPE '!'", "s LIKE '5!' ESCAPE '!'", "s LIKE '5' ESCAPE '!!'"])
case("addresses", ["s STRING", "n BIGINT"],
     [["192.0.2.17", "3221226001"], ["198.51", "0"], ["203.0.300", "4294967295"], ["192.0.2.256", "4294967296"], ["192.0.2.1.5", "-3"],
      ["a%20b+c%C3%A9", "77"], ["50%", None], [None, "1"]],
     ["INET_ATON(s)", "INET_NTOA(n)", "INET_NTOA(INET_ATON(s))", "URL_DECODE(s)"])
case("printf", ["f STRING", "n INT", "d DOUBLE", "s STRING", "ts TIMESTAMP(6)", "ok BOOLEAN"],
     [["%d of %.1f", 42, 2.75, "pear", "2031-03-04 05:06:07.000000", True], ["%2$s|%1$5d|%%", -7, 0.125, "é", "2031-03-04 05:06:07.120000", False],
      ["%q", 0, 1000.5, "", "2031-03-04 05:06:07.123456", None], ["%d %s %s", None, None, None, None, True], [None, 1, 1, "x", None, True]],
     ["PRINTF(f, n, d)", "PRINTF('plain')", "PRINTF('%s', ts)", "PRINTF('%b', ok)", "PRINTF(n)"]
     + each("PRINTF('[%{}]', n)", ["06d", "-6d", "+d", "x", "X", "o", ",d", "s"]) + each("PRINTF('[%{}]', d)", ["f", "9.2f", "e", "s"])
     + each("PRINTF('[%{}]', s)", ["S", ".2s", "7s", "b", "d"]))
case("random", ["n INT"], [[11], [12], [11]],
     ["RAND(5)", "RAND(n)", "RAND_INTEGER(5, 1000)", "RAND_INTEGER(n, 64)", "RAND_INTEGER(n, n)", "RAND() BETWEEN 0 AND 1", "RAND_INTEGER(n) < n"])

DOCUMENT = json.dumps({"shelf": {"top row": [3, "jam", None, {"lid": True}], "empty": {}}, "label": "pantry"})
PATHS = ["lax $.shelf[''top row'']", "lax $.label", "strict $.label", "lax $.cellar", "strict $.cellar"]
case("json-paths", ["j STRING"], [[DOCUMENT], ["[1, 2]"], [None]],
     each("JSON_QUERY(j, '{}' {})", PATHS, ["WITHOUT WRAPPER", "EMPTY ARRAY ON EMPTY", "EMPTY OBJECT ON ERROR", "RETURNING ARRAY<STRING> EMPTY ARRAY ON EMPTY"])
     + each("JSON_VALUE(j, '{}' DEFAULT 'none' ON EMPTY DEFAULT 'bad' ON ERROR)", PATHS + ["$.shelf[''top row''][1]", "$[0]", "$[-1]"])
     + each("JSON_EXISTS(j, '{}' {} ON ERROR)", PATHS[2:], ["TRUE", "UNKNOWN"])
     + ["JSON_QUERY(j, '$.shelf.empty')", "JSON_QUERY(j, '$[0, 1]')", "JSON_QUERY(j, '$[0:1]')", "JSON_QUERY(j, '$' RETURNING ARRAY<STRING> EMPTY OBJECT ON EMPTY)"])
case("json-errors", ["j STRING"], [[DOCUMENT]], ["JSON_EXISTS(j, 'strict $.cellar' ERROR ON ERROR)", "JSON_QUERY(j, 'lax $.cellar' ERROR ON EMPTY)"])
case("json-making", ["j STRING", "q STRING", "r ROW<size INT, tags ARRAY<STRING>>"],
     [['{"z": [], "a": {}}', '"tab\\there \\u00e9"', [5, ["new"]]], ["[1, null]", "bare", [None, None]], [None, '"open', None], ["7", None, [0, []]], ["{}", '"bad \\q"', None]],
     ["JSON_OBJECT('doc' VALUE JSON(j))", "JSON_ARRAY(JSON(j), q NULL ON NULL)", "JSON_ARRAY(q, j ABSENT ON NULL)", "JSON_UNQUOTE(q)", "JSON_UNQUOTE(j)",
      "JSON_UNQUOTE(JSON_QUOTE(j))", "JSON_STRING(r)", "JSON_OBJECT('r' VALUE r, 'in' VALUE JSON_ARRAY(1, JSON_OBJECT()))", "JSON(j)"])

case("times", ["ts TIMESTAMP(9)", "d DATE", "t TIME(0)", "n INT"],
     [["2000-02-29 23:59:58.123456789", "2000-02-29", "17:45:31.000", 3], ["2101-01-01 00:00:00.000000000", "1900-12-31", "00:00:00.000", -2], [None, None, None, None]],
     each("EXTRACT({} FROM ts)", ["DOY", "DECADE", "MICROSECOND", "NANOSECOND"]) + each("{}(d)", ["DAYOFMONTH", "DAYOFYEAR", "QUARTER", "WEEK"])
     + each("{}({})", ["FLOOR", "CEIL"], ["d TO MILLENNIUM", "t TO MINUTE", "t TO HOUR", "ts TO MILLISECOND"])
     + ["d + INTERVAL '2' MONTH * n", "ts + INTERVAL '90' SECOND * n", "CAST(ts AS TIMESTAMP(4))", "CAST(ts AS TIMESTAMP(2) WITH LOCAL TIME ZONE)", "COALESCE(d, d)", "NULLIF(d, d)", "IF(n > 0, d, d)", "IF(n > 0, t, d)", "IFNULL(d, DATE '2400-02-29')"])
case("time-parsing", ["s STRING", "x DOUBLE", "b STRING"], [["20310405060708", 86400.75, "yes"], ["2031", -1.5, "TRUE"], [None, None, "0"], ["", 1.001, "no"], ["", -1.1, "f"]],
     ["TO_TIMESTAMP(s, 'yyyyMMddHHmmss')", "TO_TIMESTAMP(s || '.25', 'yyyyMMddHHmmss.SS')", "TO_TIMESTAMP_LTZ(x, 0)", "TO_TIMESTAMP_LTZ(x, 3)",
      "TO_TIMESTAMP_LTZ(s, 'yyyyMMddHHmmss', 'Asia/Tokyo')", "TO_TIMESTAMP_LTZ(s, 'yyyyMMddHHmmss', 'no zone!')", "TO_TIMESTAMP_LTZ(s || '.5', 'yyyyMMddHHmmss.S')", "CAST(b AS BOOLEAN)", "CAST(b AS VARCHAR)",
      "TRY_CAST(s AS DECIMAL(5, 2))", "TRY_CAST('1e90' || SUBSTRING(s, 1, 0) AS DECIMAL(5, 2))"])
PLANT = "OBJECT_OF('garden.Plant', 'name', s, 'height', n)"
case("objects", ["s STRING", "n INT"], [["fern", 40], [None, None]],
     [PLANT, f"OBJECT_UPDATE({PLANT}, 'height', n + 1)", f"{PLANT} = {PLANT}", f"{PLANT} = OBJECT_OF('garden.Plant', 'title', s, 'height', n)",
      f"OBJECT_UPDATE({PLANT}, 'width', 1)", "OBJECT_OF('garden.Plant', 'name')"])
