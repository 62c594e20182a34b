// Topics and configurations that go through Apache's sink and ours. apache-tables.json has the tables that Apache's made.
import { currentSchema, specOf, type TableMetadata } from "@blumfeld/iceberg/format";

const field = (name: string, type: string, more = {}) => ({ field: name, type, optional: false, ...more });
const logical = (name: string, more = {}) => ({ name: `org.apache.kafka.connect.data.${name}`, version: 1, ...more });
const typed = (fields: readonly object[], payload: object, name?: string) => ({
  schema: { type: "struct", name, fields },
  payload,
});
const transform = (name: string) => ({
  transforms: "t",
  "transforms.t.type": `org.apache.iceberg.connect.transforms.${name}`,
});
const withSchemas = { "value.converter.schemas.enable": "true" };
const row = { optional: true, fields: [field("id", "int32")] };
const envelope = [
  field("before", "struct", row),
  field("after", "struct", row),
  field("source", "struct", { fields: ["db", "schema", "table"].map((name) => field(name, "string")) }),
  field("op", "string"),
  field("ts_ms", "int64"),
];
const source = { db: "shop", schema: "public", table: "orders" };

export const sinkCases: Record<
  string,
  { readonly config: Record<string, string>; readonly values: readonly object[] }
> = {
  types: {
    config: {
      ...withSchemas,
      "iceberg.tables.default-partition-by": "days(at), bucket(int64, 4), truncate(string, 2), boolean",
    },
    values: [
      typed(
        [
          ...["int8", "int16", "int32", "int64", "float", "double", "boolean", "string", "bytes"].map((type) =>
            field(type, type),
          ),
          field("price", "bytes", logical("Decimal", { parameters: { scale: "2", "connect.decimal.precision": "9" } })),
          field("on", "int32", logical("Date")),
          field("clock", "int32", logical("Time")),
          field("at", "int64", logical("Timestamp")),
          field("micros", "int64", { name: "io.debezium.time.MicroTimestamp" }),
          field("list", "array", { items: { type: "string", optional: true } }),
          field("map", "map", { keys: { type: "string" }, values: { type: "int32" } }),
          field("inner", "struct", row),
        ],
        {
          int8: 1,
          int16: 2,
          int32: 3,
          int64: 4,
          float: 0.5,
          double: 0.1,
          boolean: true,
          string: "text",
          bytes: "AAE=",
          price: "BNI=",
          on: 19_000,
          clock: 1000,
          at: -1,
          micros: 5,
          list: ["a", null],
          map: { a: 1 },
          inner: { id: 1 },
        },
      ),
    ],
  },
  evolving: {
    config: withSchemas,
    values: [
      typed([field("a", "int32"), field("b", "float")], { a: 1, b: 0.5 }),
      typed([field("a", "int64"), field("b", "double", { optional: true }), field("c", "struct", row)], {
        a: 2 ** 40,
        b: null,
        c: { id: 1 },
      }),
      typed([field("a", "int32"), field("b", "float")], { a: 3, b: 1.5 }),
    ],
  },
  inferred: {
    config: { ...transform("CopyValue"), "transforms.t.source.field": "a", "transforms.t.target.field": "h" },
    values: [
      { a: 1, b: 0.5, c: "x", d: [true], e: { a: 1 }, f: null, g: [] },
      { a: "2", b: 3, c: 4, e: { b: "y" } },
    ],
  },
  metadata: {
    config: { ...withSchemas, ...transform("KafkaMetadataTransform"), "transforms.t.external_field": "site,east" },
    values: [typed(row.fields, { id: 1 })],
  },
  changes: {
    config: { ...withSchemas, ...transform("DebeziumTransform") },
    values: [
      { op: "c", after: { id: 1 } },
      { op: "d", before: { id: 1 } },
    ].map((change) => typed(envelope, { ...change, source, ts_ms: 5 }, "shop.Envelope")),
  },
  maps: {
    config: {
      ...transform("JsonToMapTransform"),
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    },
    values: [
      { a: 1, b: 2 ** 40, c: 0.5, d: [1, "two"], e: {}, f: { list: ["one"] }, g: [[1]], h: [{ a: 1 }], i: null },
    ],
  },
};

export const shapeOf = (metadata: TableMetadata) => ({
  fields: currentSchema(metadata).fields,
  partitions: specOf(metadata).fields,
});
