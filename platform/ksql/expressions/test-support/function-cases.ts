// Every scalar function. The results are those of Java's standard library, or of a computation by hand.
import { casesOf } from "./evaluate.ts";

export const functionCases = casesOf(String.raw`
  ABS(-2147483648) → INTEGER -2147483648
  ABS(-1.50) → DECIMAL(3, 2) 1.50
  CEIL(-1.50) → DECIMAL(3, 2) -1.00
  CEIL(9.5) → failed: numeric overflow
  FLOOR(-15e-1) → DOUBLE -2.0
  ROUND(-25e-1) → BIGINT -2
  ROUND(-2.5) → DECIMAL(1, 0) -2
  ROUND(-2.51) → DECIMAL(1, 0) -3
  ROUND(1005e-3, 2) → DOUBLE 1.01
  ROUND(15e20, -21) → DOUBLE 2.0E21
  ROUND(1250, -2) → BIGINT 1300
  ROUND(12.345, 2) → DECIMAL(5, 3) 12.350
  ROUND(12.345, -2000000000) → DECIMAL(5, 3) 0.000
  TRUNC(-1999e-3, 2) → DOUBLE -1.99
  TRUNC(-19e-1) → BIGINT -1
  SIGN(-3000000000) → INTEGER -1
  SQRT(16) + CBRT(-27) + EXP(0) + LN(1) + POWER(2, 10) + LOG(2, 8) + LOG(1) → DOUBLE 1029.0
  ROUND(SIN(PI() / 6) + COS(PI() / 3) + TAN(PI() / 4) + COT(PI() / 4), 12) → DOUBLE 3.0
  ROUND(DEGREES(ASIN(0.5) + ACOS(0.5) + ATAN(1) + ATAN2(1, -1)), 10) → DOUBLE 270.0
  ROUND(SINH(LN(2)) + COSH(LN(2)) + TANH(LN(2)), 12) → DOUBLE 2.6
  RADIANS(180) → DOUBLE 3.141592653589793
  ARRAY[LN(3), EXP(10), POWER(10, -5), POWER(-3, 33), POWER(-8, 0.5), LN(0)] → ARRAY<DOUBLE> [1.0986122886681098, 22026.465794806718, 1.0E-5, -5.559060566555523E15, NaN, -Infinity]
  LOG(1, 5) → DOUBLE NaN
  RANDOM() → DOUBLE 0.25
  ROUND(GEO_DISTANCE(0, 0, 0, 180)) → BIGINT 20015
  ROUND(GEO_DISTANCE(0, 0, 90, 0, 'miles')) → BIGINT 6219
  GEO_DISTANCE(91, 0, 0, 0) → failed: from -90 to 90
  GREATEST(1.5, NULL, 10.25, 2.0) → DECIMAL(4, 2) 10.25
  LEAST('b', NULL, 'B') → STRING B
  LEAST(2, 15e-1) → DOUBLE 1.5
  COALESCE(NULL, CAST(NULL AS INT), 3) → INTEGER 3
  IFNULL(NULL, 'a') → STRING a
  NULLIF(ARRAY[1], ARRAY[1]) → ARRAY<INTEGER> NULL
  AS_VALUE(1) → INTEGER 1
  LCASE('ÄB') || UCASE('ß') → STRING äbSS
  INITCAP('one  tWO-x') → STRING One  Two-x
  LEN(TRIM(CHR(1) + ' a' + CHR(160))) → INTEGER 2
  MD5('abc') → STRING 900150983cd24fb0d6963f7d28e17f72
  REPLACE('ab', '', '$&') → STRING $&a$&b$&
  REPLACE(LPAD('', 5000, 'a'), 'a', LPAD('', 5000, 'b')) → failed: the limit is 16777216
  LEN('😀') → INTEGER 2
  ARRAY[INSTR('banana', 'an'), INSTR('banana', 'an', 3), INSTR('banana', 'ana', 1, 2)] → ARRAY<INTEGER> [2, 4, 4]
  ARRAY[INSTR('banana', 'an', -1), INSTR('banana', 'an', -1, 2), INSTR('banana', 'an', -1, 3)] → ARRAY<INTEGER> [4, 2, 0]
  FIELD('b', 'a', NULL, 'b') → INTEGER 3
  ELT(3, 'a', 'b') → STRING NULL
  ARRAY[SUBSTRING('abcd', 0, 2), SUBSTRING('abcd', -3), SUBSTRING('abcd', -9, 1), SUBSTRING('abcd', 2, -1)] → ARRAY<STRING> [ab, bcd, a, ]
  FROM_BYTES(SUBSTRING(TO_BYTES('00ff80', 'hex'), 2), 'hex') → STRING FF80
  CONCAT('a', NULL, 'b') → STRING ab
  CONCAT_WS('-', 'a', NULL, '') → STRING a-
  LPAD('a', 4, 'xy') || RPAD('abc', 2, 'x') → STRING xyxaab
  RPAD('a', 2000000000, 'x') → failed: the limit is 16777216
  CHR(128512) || CHR('\u00e4') → STRING 😀ä
  UUID(TO_BYTES('000102030405060708090a0b0c0d0eff', 'hex')) → STRING 00010203-0405-0607-0809-0a0b0c0d0eff
  UUID() LIKE '________-____-4___-____-____________' → BOOLEAN true
  SPLIT('a||b|', '|') → ARRAY<STRING> [a, , b, ]
  SPLIT(TO_BYTES('hi', 'ascii'), TO_BYTES('', 'ascii')) → ARRAY<BYTES> [aA==, aQ==]
  SPLIT_TO_MAP('a=1;b;a=2=3', ';', '=') → MAP<STRING, STRING> {a=2}
  MASK('Ab1 É') → STRING Xxn-X
  MASK('Ab1 ', '*', NULL, '#', NULL) = '*b# ' → BOOLEAN true
  ARRAY[MASK_LEFT('abc', 1), MASK_RIGHT('abc', 1), MASK_KEEP_LEFT('abc', 1), MASK_KEEP_RIGHT('abc', 9)] → ARRAY<STRING> [xbc, abx, axx, abc]
  MASK_LEFT('abc', -1) → failed: at least 0
  REGEXP_EXTRACT('(\d+)-(\d+)', 'a 12-34', 2) → STRING 34
  REGEXP_EXTRACT('(', 'a') → failed: REGEXP_EXTRACT
  REGEXP_EXTRACT_ALL('(\w)\d', 'a1 b2', 1) → ARRAY<STRING> [a, b]
  REGEXP_REPLACE('a1b22', '(\d+)', '<$1>') → STRING a<1>b<22>
  REGEXP_SPLIT_TO_ARRAY(',a,,b,', ',') → ARRAY<STRING> [, a, , b, ]
  REGEXP_SPLIT_TO_ARRAY('abc', '') → ARRAY<STRING> [a, b, c]
  REGEXP_SPLIT_TO_ARRAY('a,b,', ',*') → ARRAY<STRING> [a, , b]
  ENCODE('é', 'utf8', 'hex') → STRING c3a9
  ENCODE('0x141', 'hex', 'base64') → STRING AUE=
  ENCODE('é', 'ascii', 'utf8') → STRING ?
  TO_BYTES('a', 'rot13') → failed: the encoding 'rot13' is unknown
  INT_FROM_BYTES(TO_BYTES('feffffff', 'hex'), 'LITTLE_ENDIAN') → INTEGER -2
  INT_FROM_BYTES(TO_BYTES('ff', 'hex')) → failed: must have 4
  BIGINT_FROM_BYTES(TO_BYTES('7fffffffffffffff', 'hex')) → BIGINT 9223372036854775807
  DOUBLE_FROM_BYTES(TO_BYTES('3ff8000000000000', 'hex')) → DOUBLE 1.5
  URL_EXTRACT_PROTOCOL('HTTPS://a.example') → STRING HTTPS
  URL_EXTRACT_HOST('http://me:pw@[::1]:80/') → STRING [::1]
  URL_EXTRACT_HOST('http://my_host/') → STRING NULL
  URL_EXTRACT_PORT('http://a.example:80') → INTEGER 80
  URL_EXTRACT_PATH('http://a.example/x/../%C3%A4+b?q') → STRING /x/../ä+b
  URL_EXTRACT_PATH('mailto:me@a.example') → STRING NULL
  URL_EXTRACT_PATH('http://a.example/a b') → failed: position 19
  URL_EXTRACT_QUERY('/p?a=%20b#c') → STRING a= b
  URL_EXTRACT_FRAGMENT('/p#c%2Fd') → STRING c/d
  ARRAY[URL_EXTRACT_PARAMETER('?ab=1&a=2=3&c', 'a'), URL_EXTRACT_PARAMETER('?c', 'c')] → ARRAY<STRING> [2=3, ]
  URL_ENCODE_PARAM('a b*~ä') → STRING a+b*%7E%C3%A4
  URL_DECODE_PARAM('a+b%2B%C3%A4') → STRING a b+ä
  EXTRACTJSONFIELD('{"a": [0, {"b.c": {"d": 1.50, "e": 1e3}}]}', '$.a[1]["b.c"]') → STRING {"d":1.50,"e":1E+3}
  EXTRACTJSONFIELD('{"a": "x"}', '$.a.b') → STRING NULL
  EXTRACTJSONFIELD('{}', 'a') → failed: not a valid JSON path
  EXTRACTJSONFIELD(LPAD('', 5000, '['), '$') → failed: 1000
  ARRAY[IS_JSON_STRING('null'), IS_JSON_STRING('1x'), IS_JSON_STRING(''), IS_JSON_STRING(NULL)] → ARRAY<BOOLEAN> [true, false, false, false]
  ARRAY[JSON_ARRAY_CONTAINS('[1]', 1), JSON_ARRAY_CONTAINS('[[1], "1"]', 1), JSON_ARRAY_CONTAINS('[null]', NULL)] → ARRAY<BOOLEAN> [true, false, true]
  JSON_ARRAY_LENGTH('[1, [2, 3]]') → INTEGER 2
  JSON_KEYS('{"b": 1, "1": 2}') → ARRAY<STRING> [b, 1]
  JSON_KEYS('[]') → ARRAY<STRING> NULL
  JSON_ITEMS('["a", {"b" : 1}]') → ARRAY<STRING> ["a", {"b":1}]
  JSON_RECORDS('{"a": "x", "b": [1]}') → MAP<STRING, STRING> {a=x, b=[1]}
  JSON_CONCAT('{"a": 1, "b": 2}', '{"a": 3}') → STRING {"a":3,"b":2}
  JSON_CONCAT('[[1]]', '{}', '2') → STRING [[1],{},2]
  TO_JSON_STRING(STRUCT(a := ARRAY[1.50, NULL], b := MAP('k' := FROM_DAYS(1)), c := '"')) → STRING {"A":[1.50,null],"B":{"k":"1970-01-02"},"C":"\""}
  ARRAY_LENGTH(ARRAY[1, NULL]) → INTEGER 2
  ARRAY_CONTAINS(CAST(NULL AS ARRAY<INT>), 1) → BOOLEAN false
  ARRAY_CONTAINS(ARRAY[ARRAY[1]], ARRAY[1]) → BOOLEAN true
  ARRAY_MIN(ARRAY[2, NULL, -1]) → INTEGER -1
  ARRAY_MAX(ARRAY['a', 'B']) → STRING a
  ARRAY_MAX(ARRAY[ARRAY[1]]) → refused: cannot take
  ARRAY_JOIN(ARRAY[1e7, NULL], '; ') → STRING 1.0E7; null
  ARRAY_DISTINCT(ARRAY[2, NULL, 2, 1, NULL]) → ARRAY<INTEGER> [2, null, 1]
  ARRAY_UNION(ARRAY[2, 2], ARRAY[1, 2]) → ARRAY<INTEGER> [2, 1]
  ARRAY_INTERSECT(ARRAY[3, 1, 3, 2], ARRAY[2, 3]) → ARRAY<INTEGER> [3, 2]
  ARRAY_EXCEPT(ARRAY[3, 1, 1], ARRAY[3]) → ARRAY<INTEGER> [1]
  ARRAY_CONCAT(NULL, ARRAY[1, 1]) → ARRAY<INTEGER> [1, 1]
  ARRAY_REMOVE(ARRAY[1, NULL], NULL) → ARRAY<INTEGER> [1]
  ARRAY_SORT(ARRAY[NULL, 9, 10]) → ARRAY<INTEGER> [9, 10, null]
  ARRAY_SORT(ARRAY[NULL, 9, 10], 'desc') → ARRAY<INTEGER> [10, 9, null]
  SLICE(ARRAY[1, 2, 3], 2, 3) → ARRAY<INTEGER> [2, 3]
  SLICE(ARRAY[1, 2, 3], 2, 4) → ARRAY<INTEGER> NULL
  GENERATE_SERIES(5, 0, -2) → ARRAY<INTEGER> [5, 3, 1]
  GENERATE_SERIES(9223372036854775806, 9223372036854775807) → ARRAY<BIGINT> [9223372036854775806, 9223372036854775807]
  GENERATE_SERIES(0, 5, -1) → failed: do not lead
  GENERATE_SERIES(0, 2000000000) → failed: the limit is 1000000
  AS_MAP(ARRAY['a', 'b'], ARRAY[1]) → MAP<STRING, INTEGER> {a=1}
  MAP_UNION(MAP('a' := 1, 'b' := 1), MAP('b' := 2)) → MAP<STRING, INTEGER> {a=1, b=2}
  MAP_KEYS(MAP('one' := 1, 'two' := 2, 'three' := 3, 'four' := 4)) → ARRAY<STRING> [two, three, four, one]
  MAP_VALUES(MAP('one' := 1, 'two' := 2, 'three' := 3, 'four' := 4)) → ARRAY<INTEGER> [2, 3, 4, 1]
  ENTRIES(MAP('p' := 1, 'a' := 2), TRUE)[1]->K → STRING a
  TRANSFORM(ARRAY[1, 2], x => TRANSFORM(ARRAY[10, 20], y => x + y)) → ARRAY<ARRAY<INTEGER>> [[11, 21], [12, 22]]
  TRANSFORM(MAP('a' := 1), (k, v) => UCASE(k), (k, v) => v * 1e0) → MAP<STRING, DOUBLE> {A=1.0}
  TRANSFORM(MAP('a' := 1, 'b' := 1), (k, v) => v, (k, v) => k) → failed: a key twice
  TRANSFORM(GENERATE_SERIES(1, 100), x => LEN(LPAD('', 16000000, 'a'))) → failed: 20000000 steps
  TRANSFORM(ARRAY[LPAD('', 16000000, 'a')], s => TRANSFORM(GENERATE_SERIES(1, 100), x => ARRAY[s])) → failed: 20000000 steps
  FILTER(ARRAY[1, NULL, 3], x => x > 1) → ARRAY<INTEGER> [3]
  FILTER(MAP('a' := 1, 'b' := 2), (k, v) => v = 2) → MAP<STRING, INTEGER> {b=2}
  FILTER(ARRAY[1], x => x) → refused: must return BOOLEAN
  REDUCE(ARRAY[1, 2], ROWTIME, (s, x) => s - ROWTIME + x) → BIGINT -1710071999997
  REDUCE(MAP('a' := 1), '', (s, k, v) => s + k) → STRING a
  REDUCE(GENERATE_SERIES(1, 40), 'a', (s, x) => s + s) → failed: the limit is 16777216
  UNIX_TIMESTAMP() = ROWTIME AND UNIX_TIMESTAMP(FROM_UNIXTIME(5)) = 5 → BOOLEAN true
  UNIX_DATE() - UNIX_DATE('2024-03-01') → INTEGER 9
  FROM_DAYS(-1) → DATE 1969-12-31
  FORMAT_TIMESTAMP('2024-07-01T12:00', 'EEE d MMM yy h:mm a z', 'Europe/Paris') → STRING Mon 1 Jul 24 2:00 PM CEST
  FORMAT_TIMESTAMP('2024', 'yyyy', 'PST') → failed: the time zone 'PST' is unknown
  PARSE_TIMESTAMP('1 JUL 2024 12 PST', 'd MMM yyyy HH z') → TIMESTAMP 2024-07-01T19:00:00.000
  PARSE_TIMESTAMP('2024-01-01', 'yyyy-MM-dd', 'Asia/Tokyo') → TIMESTAMP 2023-12-31T15:00:00.000
  PARSE_TIMESTAMP('2024', 'yyyy-MM') → failed: does not fit the pattern
  FORMAT_DATE(FROM_DAYS(59), 'D ''of'' yyyy') → STRING 60 of 1970
  FORMAT_DATE(FROM_DAYS(59), 'HH') → failed: not a field of a DATE
  PARSE_DATE('2023-02-30, noon', 'yyyy-MM-dd') → DATE 2023-03-02
  PARSE_DATE('2023 05', 'yyyy HH') → failed: has a time of day
  PARSE_DATE('2024/02', 'yyyy/MM') → DATE 2024-02-01
  STRINGTODATE('Mon 2021-02-03', 'EEE yyyy-MM-dd') → failed: does not fit the pattern
  STRINGTODATE('2021-366', 'yyyy-DDD') → failed: does not fit the pattern
  PARSE_TIMESTAMP('2021-02-03 24:00', 'yyyy-MM-dd HH:mm') → TIMESTAMP 2021-02-04T00:00:00.000
  PARSE_TIME('24:00', 'HH:mm') → TIME 00:00
  STRINGTODATE('2021-02', 'yyyy-MM') → failed: lacks the year, the month or the day
  FORMAT_TIME(PARSE_TIME('12:05 am', 'hh:mm a'), 'HH.mm') → STRING 00.05
  PARSE_TIME('12:05', 'hh:mm') → failed: no hour of the day
  TIMESTAMPADD(DAYS, 1, TIMESTAMPSUB(MINUTES, 90, '2024-02-29')) → TIMESTAMP 2024-02-29T22:30:00.000
  DATEADD(HOURS, 47, DATESUB(DAYS, 1, '2024-03-01')) → DATE 2024-03-01
  TIMEADD(HOURS, 25, TIMESUB(SECONDS, 1, '00:00')) → TIME 00:59:59
  CONVERT_TZ('2024-07-01T12:00', 'America/New_York', '+02:00') → TIMESTAMP 2024-07-01T18:00:00.000
  TIMESTAMPTOSTRING(1, 'yyyy-MM-dd HH:mm:ss.SSS X') → STRING 1970-01-01 00:00:00.001 Z
  STRINGTOTIMESTAMP('1970-01-01 01:00 +01', 'yyyy-MM-dd HH:mm X') → BIGINT 0
  DATETOSTRING(STRINGTODATE('2000-02-29', 'yyyy-MM-dd') + 1, 'MMMM d') → STRING March 1
`);
