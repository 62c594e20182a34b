// Tests a table whose topic is damaged on the broker's disk: it does not open with a hole.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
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

test("records that the disk has damaged keep the table from opening, until they are given up", async () => {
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
  await expect(open(second.bootstrap, damaged)).rejects.toMatchObject({
    message: expect.stringMatching(/^rows-0 at offset 1: .*the state would be wrong without them/),
    retriable: false,
  });
  await using admin = new Admin({ bootstrapServers: second.bootstrap });
  const { nodeId } = (await admin.describeCluster()).nodes[0]!;
  const range = { topic, partition: 0, startOffset: 1, endOffset: 2 };
  await expect
    .poll(() => admin.describeDamage(nodeId), { timeout: 20_000 })
    .toMatchObject({ ranges: [{ ...range, state: "lost" }] });
  await admin.giveUpRange(nodeId, range);
  const { rows, table } = await open(second.bootstrap, damaged);
  expect([[...rows.keys()], damaged]).toEqual([["a", "c"], []]);
  await table.write([{ key: "b", value: "again" }]);
  expect(rows.get("b")).toBe("again");
  await table.close();
  await second.close();
  rmSync(dataDirectory, { recursive: true });
});
