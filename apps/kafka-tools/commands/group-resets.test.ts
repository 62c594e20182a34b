// Tests to which offsets `kafka-consumer-groups --reset-offsets` resets groups. From a file with the offsets of several groups, each group uses its own lines.
// An offset outside a partition becomes the partition's start or end offset. The expected texts were printed by Apache Kafka 4.3's tool with the same
// arguments. `npm run check -- compat kafka-tool-names` compares both directly.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-resets-"));
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
  await run("", "kafka-topics", "--create", "--topic", "t1", "--partitions", "1");
  await run("a\nb\nc\nd\n", "kafka-console-producer", "--topic", "t1");
  for (const group of ["g1", "g2"]) await groups("--group", group, "--topic", "t1", "--to-latest", "--execute");
});
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

function run(input: string, name: string, ...args: string[]): Promise<BlumRun> {
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap }, input }, name, ...args);
}

function groups(...args: string[]): Promise<BlumRun> {
  return run("", "kafka-consumer-groups", "--reset-offsets", ...args);
}

function fileOf(text: string, encoding: BufferEncoding = "utf8"): string {
  const path = join(folder, "offsets.csv");
  writeFileSync(path, text, encoding);
  return path;
}

const title = "\nGROUP           TOPIC           PARTITION  NEW-OFFSET\n";
const rowOf = (group: string, offset: number): string => `${group}              t1              0          ${offset}\n`;

test("a file for several groups gives each its own lines", async () => {
  const both = ["--group", "g1", "--group", "g2"];
  const file = fileOf("g1,t1,0,1\ng2,t1,0,2\n");
  expect((await groups(...both, "--from-file", file, "--execute")).out).toBe(title + rowOf("g1", 1) + rowOf("g2", 2));
  const exported = await groups(...both, "--all-topics", "--to-current", "--export", "--dry-run");
  expect(exported.out).toBe("g1,t1,0,1\ng2,t1,0,2\n\n");
  expect((await groups("--group", "g2", "--from-file", fileOf(exported.out), "--dry-run")).out).toBe(
    title + rowOf("g2", 2),
  );
  const one = await groups(...both, "--from-file", fileOf("g1,t1,0,1\n"), "--dry-run");
  expect(one.out).toBe(`\nError: No reset plan for group g2 found.\n${title}${rowOf("g1", 1)}`);
  const nameless = await groups(...both, "--from-file", fileOf("t1,0,1\n"), "--execute");
  expect([nameless.code, nameless.error]).toEqual([1, expect.stringContaining("does not name its group")]);
});

test.each([
  ["t1,0,99\n", "utf8"],
  ['\ufeff"t1",0,99\r\n\r\n', "utf16le"],
  ["\ufefft1;0;99\r\n", "utf8"],
] as const)("an offset past the end is the end: %j in %s", async (text, encoding) => {
  const { out } = await groups("--group", "g1", "--from-file", fileOf(text, encoding), "--execute");
  expect(out).toBe(title + rowOf("g1", 4));
});

test.each([
  [["--from-file", "t1,0,1\nt1,7,1\n"], "the partitions t1-7 do not exist"],
  [["--from-file", "nope,0,1\n"], "the partitions nope-0 do not exist"],
  [["--from-file", "t1,0,-5\n"], "line 1: t1,0,-5 is not topic,partition,offset"],
  [["--topic", "t1:7", "--to-earliest"], "topic t1 has no partition 7"],
  [["--topic", "t1", "--shift-by", "some"], "--shift-by some is not an integer"],
  [["--topic", "t1", "--to-earliest", "--to-latest"], "requires one of"],
  [["--topic", "t1", "--to-earliest", "--dry-run"], "only accepts one of --execute and --dry-run"],
])("%j is refused, and nothing is committed", async (args, message) => {
  await groups("--group", "g1", "--topic", "t1", "--to-offset", "3", "--execute");
  const given = args.map((arg) => (arg.includes("\n") ? fileOf(arg) : arg));
  const { code, error } = await groups("--group", "g1", ...given, "--execute");
  expect([code, error]).toEqual([1, expect.stringContaining(message)]);
  expect((await groups("--group", "g1", "--all-topics", "--to-current", "--dry-run")).out).toBe(title + rowOf("g1", 3));
});

test("what a group has not committed cannot be shifted", async () => {
  const { code, error } = await groups("--group", "new", "--topic", "t1", "--shift-by", "-1", "--dry-run");
  const message = "Cannot shift offset for partition t1-0 since there is no current committed offset";
  expect([code, error]).toEqual([1, expect.stringContaining(message)]);
});

test.each([
  [["--to-offset", "99"], 4],
  [["--shift-by", "-99"], 0],
  [["--shift-by", "+99"], 4],
  [["--by-duration", "P1D"], 0],
  [["--to-datetime", "2020-01-01T00:00:00.000"], 0],
  [["--to-datetime", "2020-01-01T00:00:00.000+02:00"], 0],
])("%j stays within the partition", async (args, offset) => {
  const { out } = await groups("--group", "g1", "--topic", "t1", ...args, "--dry-run");
  expect(out).toBe(title + rowOf("g1", offset));
});
