# Writes the Parquet files of this folder with pyarrow: python make.py
from datetime import date, datetime
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq

inner = pa.struct([("x", pa.int32()), ("l", pa.list_(pa.struct([("y", pa.bool_())])))])
table = pa.table({
    "id": pa.array([2**63 - 1, None, -1]),
    "d": pa.array([Decimal("-" + "9" * 36 + ".99"), None, Decimal("0.05")], pa.decimal128(38, 2)),
    "ts": pa.array([datetime(2026, 1, 31, 12, 0, 0, 123456), None, datetime(1969, 12, 31, 23, 59, 59, 999999)]),
    "born": pa.array([date(2026, 1, 31), None, date(1969, 12, 31)]),
    "s": pa.array(["é𝄞", None, ""]),
    "tags": pa.array([["a", None], None, []]),
    "m": pa.array([[(2, Decimal("1.5")), (1, None)], None, []], pa.map_(pa.int32(), pa.decimal128(5, 1))),
    "r": pa.array([{"x": 1, "l": [{"y": True}, None]}, None, {"x": None, "l": []}], inner),
})
pq.write_table(table, "zstd.parquet", compression="zstd", row_group_size=2, store_schema=False,
               data_page_version="2.0", store_decimal_as_integer=True)
pq.write_table(table, "int96.parquet", compression="gzip", store_schema=False, use_deprecated_int96_timestamps=True)
