// Not bundled, because the command loads a TypeScript program.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, Producer } from "@blumfeld/client";
import { KafkaStreams } from "@blumfeld/streams";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { afterAll, expect, test } from "vitest";
import { topology } from "./test-support/word-count.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const file = fileURLToPath(new URL("./test-support/word-count.ts", import.meta.url));

test("a topology is described, and tried forwards and back", async () => {
  const described = await runBlumWith({}, "streams", "describe", file);
  expect(described.out).toContain("Source: KSTREAM-SOURCE-0000000000 (topics: [lines])");
  const input = join(folder, "input.jsonl");
  const lines = ["a b", "a"].map((value, offset) => ({
    topic: "lines",
    partition: 0,
    offset,
    timestamp: offset,
    key: "k",
    value,
  }));
  writeFileSync(input, `\uFEFF${lines.map((line) => JSON.stringify(line)).join("\r\n")}\r\n`);
  const all = await runBlumWith({}, "streams", "step", file, "--input", input, "--all");
  expect(all.out.split("\n").filter((line) => line.includes("counts") && !line.includes("repartition"))).toEqual([
    "    → counts  a = 1  at 0",
    "    → counts  b = 1  at 0",
    "    → counts  a = 2  at 1",
  ]);
  const stdin = Buffer.from("n\nn\nb\ns\nq\n");
  const stepped = await runBlumWith({ input: stdin }, "streams", "step", file, "--input", input);
  expect(stepped.out).toContain('"a" = {"value":1,"timestamp":0}');
});

test("stores with 64-bit integers are shown", async () => {
  const sums = fileURLToPath(new URL("./test-support/sums.ts", import.meta.url));
  const input = join(folder, "amounts.jsonl");
  writeFileSync(input, JSON.stringify({ topic: "amounts", timestamp: 1, key: "k", value: "9007199254740993" }));
  const { out } = await runBlumWith({ input: Buffer.from("n\ns\nq\n") }, "streams", "step", sums, "--input", input);
  expect(out).toContain('"k" = {"value":"9007199254740993","timestamp":1}');
});

test("errors of the program and of its input are told as such", async () => {
  const input = join(folder, "strange.jsonl");
  writeFileSync(input, JSON.stringify({ topic: "strange", value: "a" }));
  expect((await runBlumWith({}, "streams", "step", file, "--input", input, "--all")).error).toContain(
    "the program fails at record 1 of 1: the topology does not read the topic strange",
  );
  const broken = join(folder, "broken.mjs");
  writeFileSync(broken, 'throw new Error("no settings");');
  expect((await runBlumWith({}, "streams", "describe", broken)).error).toContain(
    "cannot be loaded: Error: no settings",
  );
});

const protocols = ["streams", "classic"] as const;
test.each(protocols)(
  "an application with the protocol %s is reset when it has stopped",
  { timeout: 60_000 },
  async (groupProtocol) => {
    const properties = { "group.initial.rebalance.delay.ms": 0 };
    await using broker = await startBroker({
      storage: "memory",
      port: 0,
      properties: { ...keepsOldRecords, ...properties },
    });
    const bootstrapServers = broker.bootstrap;
    await using admin = new Admin({ bootstrapServers });
    await admin.createTopics(["lines", "counts", "words-2-counts-changelog"].map((name) => ({ name, partitions: 1 })));
    await admin.alterGroupOffsets("words-2", [{ topic: "lines", partition: 0, offset: 0 }]);
    await using producer = new Producer({ bootstrapServers });
    await producer.send({ topic: "lines", key: "k", value: "a" });
    const options = { applicationId: "words", bootstrapServers, groupProtocol, commitIntervalMs: 50 };
    const app = new KafkaStreams(topology, { ...options, stateDirectory: join(folder, groupProtocol) });
    await app.start();
    const offset = async () => (await admin.listGroupOffsets("words")).find(({ topic }) => topic === "lines")?.offset;
    await expect.poll(offset, { timeout: 30_000 }).toBe(1);
    const reset = ["streams", "reset", "words", "--bootstrap", bootstrapServers, "--yes"];
    expect((await runBlumWith({}, ...reset)).error).toContain("words is running");
    await app.close();
    const { out } = await runBlumWith({}, ...reset);
    expect(out).toContain("deleted: words-counts-changelog");
    expect(await offset()).toBe(0);
    const topics = (await admin.listTopics()).map(({ name }) => name);
    expect(topics.filter((name) => name.startsWith("words-"))).toEqual(["words-2-counts-changelog"]);
  },
);
