// Operators, casts and constructors. The results are those of Java's arithmetic, BigDecimal and `toString`.
import { casesOf } from "./evaluate.ts";

export const operatorCases = casesOf(String.raw`
  2147483647 + 1 → INTEGER -2147483648
  65536 * 65537 → INTEGER 65536
  -7 / 2 → INTEGER -3
  -7 % 2 → INTEGER -1
  9223372036854775807 + 1 → BIGINT -9223372036854775808
  9007199254740993 - 1 → BIGINT 9007199254740992
  3000000000 * 4000000000 → BIGINT -6446744073709551616
  7 / 0 → failed: line 1:1: division by zero
  7e0 / 0 → DOUBLE Infinity
  1 + CAST(NULL AS INT) → failed: operand of + is null
  -CAST(NULL AS INT) → failed: operand of - is null
  -(1.50) → DECIMAL(3, 2) -1.50
  1.25 + 10.5 → DECIMAL(5, 2) 11.75
  1.25 - 3 → DECIMAL(13, 2) -1.75
  1.25 * 10.5 → DECIMAL(7, 3) 13.125
  1.5 / 2.5 → DECIMAL(8, 6) 0.600000
  1.0 / 3.0 → failed: would need rounding
  -10.5 % 4.00 → DECIMAL(3, 2) -2.50
  1.5 + 1e0 → DOUBLE 2.5
  CAST(1 AS DECIMAL(600, 0)) * CAST(1 AS DECIMAL(600, 0)) → refused: the limit is 1000 digits
  'a' + 'b' → STRING ab
  'a' + CAST(NULL AS STRING) → STRING anull
  'a' || CAST(NULL AS STRING) → STRING a
  'a' + 1 → refused: STRING + INTEGER
  -'a' → refused: needs a number
  1 = 1.0 → BOOLEAN true
  9007199254740993 > 9007199254740992 → BOOLEAN true
  0.1 = 1e-1 → BOOLEAN true
  CAST(NULL AS INT) <> 1 → BOOLEAN false
  NOT (CAST(NULL AS INT) = 1) → BOOLEAN true
  SQRT(-1) <> 1 → BOOLEAN false
  CAST(NULL AS INT) IS DISTINCT FROM 1 → BOOLEAN true
  CAST(NULL AS INT) IS NOT DISTINCT FROM CAST(NULL AS INT) → BOOLEAN true
  1 = NULL → refused: write IS NULL
  1 = '1' → refused: cannot compare INTEGER and STRING
  '😀' < '～' → BOOLEAN true
  TO_BYTES('80', 'hex') < TO_BYTES('01', 'hex') → BOOLEAN true
  TRUE < FALSE → refused: no order
  MAP('a' := 1, 'b' := 2) = MAP('b' := 2, 'a' := 1) → BOOLEAN true
  ARRAY[1, NULL] <> ARRAY[1, 2] → BOOLEAN true
  FROM_DAYS(1) = FROM_UNIXTIME(86400000) → BOOLEAN true
  '1970-02' = FROM_DAYS(31) → BOOLEAN true
  ROWTIME = '2024-03-10T14+0200' → BOOLEAN true
  ROWTIME BETWEEN '2024' AND '2024-04' → BOOLEAN true
  ROWTIME > 'soon' → refused: line 1:11: 'soon' is not a TIMESTAMP
  3 NOT BETWEEN 1 AND 2.5 → BOOLEAN true
  3 BETWEEN CAST(NULL AS INT) AND 5 → BOOLEAN false
  2 IN (1, NULL, '2.0') → BOOLEAN true
  2 IN (1, 1 + 1) → BOOLEAN true
  CAST(NULL AS INT) IN (1, NULL) → BOOLEAN false
  '1.50' IN (TRUE, 1.50) → BOOLEAN true
  TRUE IN ('ye') → BOOLEAN true
  1 IN ('one') → refused: 'one' does not fit INTEGER
  1 IN (LCASE('1')) → refused: a member of type STRING
  STRUCT(a := 3000000000) IN (STRUCT(a := '3000000000', b := CAST(NULL AS INT))) → BOOLEAN true
  'a_c%' LIKE '_!_%!%' ESCAPE '!' → BOOLEAN true
  'a\b' LIKE 'a\b' → BOOLEAN true
  'ab' LIKE '!a_' ESCAPE '!' → BOOLEAN true
  CAST(NULL AS STRING) LIKE 'a' → failed: operand of LIKE is null
  FALSE AND CAST(NULL AS BOOLEAN) → BOOLEAN false
  FALSE OR CAST(NULL AS BOOLEAN) → failed: condition of OR is null
  NOT 1 → refused: must be BOOLEAN
  NULL IS NULL → BOOLEAN true
  CASE WHEN FALSE THEN 1 / 0 WHEN TRUE THEN 2 ELSE 3 END → INTEGER 2
  CASE WHEN FALSE THEN 'a' END → STRING NULL
  CASE WHEN TRUE THEN 1 ELSE 1.5 END → refused: CAST them to one type
  CASE WHEN TRUE THEN NULL END → refused: all results of CASE are NULL
  CAST(4294967298 AS INT) → INTEGER 2
  CAST(1e30 AS INT) → INTEGER 2147483647
  CAST(-1e30 AS BIGINT) → BIGINT -9223372036854775808
  CAST(-2.9 AS INT) → INTEGER -2
  CAST(-1005e-3 AS DECIMAL(3, 2)) → DECIMAL(3, 2) -1.01
  CAST(9.96 AS DECIMAL(2, 1)) → failed: numeric overflow
  CAST(' 12 ' AS BIGINT) → BIGINT 12
  CAST('1.5' AS INT) → failed: '1.5' is not a valid INTEGER
  CAST('2147483648' AS INT) → failed: not a valid INTEGER
  CAST('1e400' AS DOUBLE) → failed: not a valid DOUBLE
  CAST('maybe' AS BOOLEAN) → BOOLEAN false
  CAST(1e10 AS STRING) → STRING 1.0E10
  CAST('aGk=' AS BYTES) → BYTES aGk=
  CAST(CAST('aGk=' AS BYTES) AS STRING) → refused: use FROM_BYTES
  CAST('2023-02-29' AS DATE) → failed: not a DATE
  CAST('07:08:09.5' AS TIME) → TIME 07:08:09
  CAST('2020-05-26T23:59:58.1-0100' AS TIMESTAMP) → TIMESTAMP 2020-05-27T00:59:58.100
  CAST(FROM_UNIXTIME(-1) AS DATE) → DATE 1969-12-31
  CAST(FROM_UNIXTIME(-1000) AS TIME) → TIME 23:59:59
  CAST(FROM_UNIXTIME(9223372036854775807) AS STRING) → failed: away from 1970
  CAST(1 AS DATE) → refused: INTEGER cannot be cast to DATE
  CAST(STRUCT(a := 1, b := CAST(NULL AS INT), c := ARRAY[FROM_UNIXTIME(500)]) AS STRING) → STRING Struct{A=1,C=[1970-01-01 00:00:00.5]}
  CAST(STRUCT(a := 1, b := 2) AS STRUCT<c INT, b STRING>)->b → STRING 2
  CAST(MAP('1' := 1.5) AS MAP<INT, INT>) → MAP<INTEGER, INTEGER> {1=1}
  ARRAY[NULL, 1, 2.5, '3'] → ARRAY<DECIMAL(11, 1)> [null, 1.0, 2.5, 3.0]
  ARRAY['a', 1, TRUE] → ARRAY<STRING> [a, 1, true]
  ARRAY[ARRAY[1], ARRAY['3000000000']] → ARRAY<ARRAY<BIGINT>> [[1], [3000000000]]
  ARRAY[STRUCT(a := 1), STRUCT(b := 'x')][2]->a → INTEGER NULL
  ARRAY[STRUCT(a := 1), STRUCT(b := 'x')][1] → STRUCT<${"`B` STRING, `A` INTEGER"}> Struct{A=1}
  ARRAY[1, 1 / 0] → ARRAY<INTEGER> [1, null]
  ARRAY[NULL] → refused: have no type
  MAP('a' := 1, 'a' := 2) → MAP<STRING, INTEGER> {a=2}
  STRUCT(a := 1, a := 2) → refused: the field A twice
  ARRAY[1, 2, 3][-1] → INTEGER 3
  ARRAY[1, 2, 3][0] → INTEGER NULL
  ARRAY[1, 2, 3][-4] → INTEGER NULL
  ARRAY[1]['a'] → refused: must be INTEGER
  MAP('a' := 1)['b'] → INTEGER NULL
  MAP(3000000000 := 'x', 1 := 'y')[1] → STRING y
  STRUCT(a := 1)->b → refused: there is no field B
  LCAS('a') → refused: did you mean LCASE?
  SUM(1) → refused: the aggregate function SUM can only be called in
  LEN(1) → refused: LEN cannot take (INTEGER); write LEN(value STRING) or LEN(value BYTES)
  GREATEST(1, 3000000000) → refused: is ambiguous
  COALESCE(NULL, NULL) → refused: has no type
  IFNULL(CAST('x' AS INT), 5) → INTEGER 5
`);
