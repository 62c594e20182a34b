// The sink "SQL table": writes the records to a topic, and queries the table that the topic is without any DDL.
import { Admin, Producer } from "@blumfeld/client";
import { utc } from "@blumfeld/core/java";
import { SqlEngine } from "@blumfeld/sql/session/engine.ts";
import type { SqlType } from "@blumfeld/sql/types/index.ts";
import { printerOf } from "@blumfeld/sql/values/print.ts";
import type { MapValue, Value } from "@blumfeld/sql/values/value.ts";
import { type Found, type FoundFields, Numeral } from "./meaning.ts";
import type { Sink } from "./sinks.ts";

/** Returns the value as a query's result shows it. */
function foundOf(value: Value, type: SqlType): Found {
  if (value === null) return null;
  if (value instanceof Uint8Array) return Buffer.from(value);
  if (type.kind === "ARRAY") return (value as Value[]).map((each) => foundOf(each, type.element));
  if (type.kind === "ROW") return rowOf(value as Value[], type.fields);
  if (type.kind === "MAP") {
    const { keys, values } = value as MapValue;
    return keys.map((key, at) => [foundOf(key, type.key), foundOf(values[at]!, type.value)]);
  }
  const text = printerOf(type, { zone: utc, isResult: true })(value);
  return /^(\w*INT|INTEGER|DECIMAL|FLOAT|DOUBLE)$/.test(type.kind) ? new Numeral(text) : text;
}

function rowOf(row: readonly Value[], fields: readonly { name: string; type: SqlType }[]): FoundFields {
  const found = Object.fromEntries(fields.map(({ name, type }, at) => [name, foundOf(row[at]!, type)]));
  // Protobuf has no null list, so the converter adds this field.
  return found.v__is_null === "TRUE" ? { ...found, v: null } : found;
}

export function sqlSink(bootstrap: string, registryUrl: string): Sink & AsyncDisposable {
  const admin = new Admin({ bootstrapServers: bootstrap });
  const producer = new Producer({ bootstrapServers: bootstrap });
  const engine = new SqlEngine({ cluster: { "bootstrap.servers": bootstrap }, registry: { url: registryUrl } });
  const runner = engine.openRunner(
    new Map(Object.entries({ "execution.runtime-mode": "batch", "restart-strategy.type": "none" })),
  );
  return {
    name: "SQL table",
    readsTopic: true,
    isLog: true,
    takes: ({ converter }) => converter !== "JsonConverter",
    async deliver({ records, topic }) {
      await admin.createTopics([{ name: topic, partitions: 1 }]);
      try {
        await Promise.all(records.map(({ stored }) => producer.send({ topic, ...stored })));
        const execution = await runner.execute(`SELECT * FROM \`${topic}\``);
        const rows: FoundFields[] = [];
        for (
          let changes = await execution.take(1000, 1000);
          changes !== null;
          changes = await execution.take(1000, 1000)
        )
          rows.push(...changes.map(({ row }) => rowOf(row, execution.columns)));
        return rows;
      } finally {
        await admin.deleteTopics([topic]);
      }
    },
    async [Symbol.asyncDispose]() {
      await engine.close();
      await Promise.all([producer.close(), admin.close()]);
    },
  };
}
