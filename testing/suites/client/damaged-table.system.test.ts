// Tests a table whose topic is damaged on the broker's disk: the damage is reported, and everything else is in the table.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DamagedRecord, TopicTable } from "@blumfeld/service";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

const topic = "rows";

async function open(bootstrapServers: string, damaged: DamagedRecord[]) {
  const rows = new Map<string, string>();
  const table = await TopicTable.open({
    client: { bootstrapServers },
    topic,
    replicationFactor: 1,
    onRecord: (record) => void rows.set(record.keyText()!, record.valueText()!),
    onDamaged: (damage) => void damaged.push(damage),
  });
  return { rows, table };
}

test("records that the disk has damaged are reported, and the table goes on", async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blumfeld-topic-table-"));
  const first = await startBroker({ dataDirectory, port: 0 });
  const written = await open(first.bootstrap, []);
  for (const key of ["a", "b", "c"]) await written.table.write([{ key, value: `value of ${key}` }]);
  await written.table.close();
  await first.close();
  const log = join(dataDirectory, `${topic}-0`, "00000000000000000000.log");
  const bytes = readFileSync(log);
  bytes.write("V", bytes.indexOf("value of b"));
  writeFileSync(log, bytes);

  const second = await startBroker({ dataDirectory, port: 0 });
  const damaged: DamagedRecord[] = [];
  const { rows, table } = await open(second.bootstrap, damaged);
  expect([...rows.keys()]).toEqual(["a", "c"]);
  expect(damaged).toMatchObject([
    { partition: 0, offset: 1, nextOffset: 2, error: { code: "CLIENT_CORRUPT_BATCH", place: { topic } } },
  ]);
  await table.write([{ key: "b", value: "again" }]);
  expect(rows.get("b")).toBe("again");
  await table.close();
  await second.close();
  rmSync(dataDirectory, { recursive: true });
});
