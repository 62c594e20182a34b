// Runs `blum tier` against a broker that copies closed segments to a directory: the command must list the files that are there.
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { slashed } from "@blumfeld/testing/support/slashed.ts";
import { startBroker } from "blumfeld";
import { afterAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-tier-"));
const remote = join(folder, "remote");
afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface Listed {
  readonly partitions: readonly {
    readonly topic: string;
    readonly segments: readonly { startOffset: number; endOffset: number; sizeBytes: number; object: string }[];
  }[];
}

/** The `.log` files of all segments in the directory that serves as remote storage, by name, with their sizes in bytes. */
function objects(): Map<string, number> {
  const names = readdirSync(remote, { recursive: true }) as string[];
  return new Map(
    names.filter((name) => name.endsWith(".log")).map((name) => [slashed(name), statSync(join(remote, name)).size]),
  );
}

test("each segment in remote storage is listed with its object", async () => {
  await using broker = await startBroker({
    dataDirectory: join(folder, "data"),
    port: 0,
    properties: {
      "remote.log.storage.system.enable": "true",
      "remote.log.manager.task.interval.ms": "200",
      "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
      "rsm.config.dir": remote,
    },
  });
  const bootstrapServers = broker.bootstrap;
  const blum = (...args: string[]) => runBlumWith({ environment: { BLUM_BOOTSTRAP: bootstrapServers } }, ...args);
  expect((await blum("tier")).out).toBe("nothing is in remote storage\n");
  await using admin = new Admin({ bootstrapServers });
  const configs = { "remote.storage.enable": "true", "segment.bytes": "1048576" };
  await admin.createTopic({ name: "cold", partitions: 1, configs });
  await using producer = new Producer({ bootstrapServers });
  for (let index = 0; index < 30; index++) await producer.send({ topic: "cold", value: Buffer.alloc(100_000, index) });

  const list = async (): Promise<Listed> => JSON.parse((await blum("tier", "--json")).out) as Listed;
  await expect.poll(async () => (await list()).partitions[0]?.segments.length ?? 0, { timeout: 30_000 }).toBe(2);
  const { segments, topic } = (await list()).partitions[0]!;
  expect(topic).toBe("cold");
  expect(new Map(segments.map(({ object, sizeBytes }) => [object, sizeBytes]))).toEqual(objects());
  expect(segments.map(({ startOffset }) => startOffset)).toEqual([0, segments[0]!.endOffset]);
  expect((await blum("tier", "cold", "--segments")).out).toContain(segments[1]!.object);
  expect((await blum("tier", "other")).out).toBe("nothing is in remote storage\n");
});
