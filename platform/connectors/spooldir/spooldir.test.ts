import {
  appendFileSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Config, connectorPlaces, Decimal, logicalNames, MemoryNoticeBoard, runSource } from "@blumfeld/connect";
import { startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, onTestFinished, test } from "vitest";
import { spoolDirCsvSource as csv, spoolDirJsonSource as json } from "./index.ts";
import { ScanMarks } from "./scan-marks.ts";

function folderWith(contents: string | Buffer, more: Config = {}) {
  const folder = mkdtempSync(join(tmpdir(), "spool-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "in"));
  writeFileSync(join(folder, "in", "a"), contents);
  return {
    topic: "t",
    "input.path": join(folder, "in"),
    "finished.path": join(folder, "done"),
    "error.path": join(folder, "bad"),
    "input.file.pattern": "a",
    "schema.generation.enabled": "true",
    "csv.first.row.as.header": "true",
    "empty.poll.wait.ms": "1",
    ...more,
  };
}

test.each([
  "id,city\n1,Köln",
  '\ufeffid;city;\r\n;;\r\n1;"Köln";\r\n',
  "sep=|\nid|city\n1|Köln\n",
  Buffer.from("\ufeffid\tcity\r1\tKöln", "utf16le"),
])("CSV as people save it (%#)", async (contents) => {
  const config = folderWith(contents);
  expect((await runSource(csv, config)).records.map(({ value }) => value)).toEqual([{ id: "1", city: "Köln" }]);
  expect(readdirSync(config["finished.path"])).toEqual(["a"]);
});

test("JSON keeps digits and later fields", async () => {
  const { records } = await runSource(
    json,
    folderWith('[{"a":7},\n{"a":9007199254740993,"b":"\\"}","c":{"d":[1,1.5]}}]'),
  );
  expect(records.map(({ value }) => value)).toEqual([
    { a: "7" },
    { a: "9007199254740993", b: '"}', c: '{"d":[1,1.5]}' },
  ]);
});

test.each([
  [{ type: "INT8" }, "-128", -128, "128"],
  [{ type: "INT64" }, "9007199254740993", 9007199254740993n, "1.5"],
  [{ type: "FLOAT64" }, "1e3", 1000, "0x1"],
  [{ type: "BOOLEAN" }, "FALSE", false, "yes"],
  [{ type: "BYTES", name: logicalNames.decimal, parameters: { scale: "2" } }, "-0.5", new Decimal(-50n, 2), "1.234"],
  [{ type: "INT64", name: logicalNames.timestamp }, "1970-01-01 00:00:01", new Date(1000), "2024-13-01"],
])("%j takes %s", async (x, good, value, bad) => {
  const schema = { "value.schema": JSON.stringify({ fieldSchemas: { x } }) };
  expect((await runSource(csv, folderWith(`X\n${good}`, schema))).records[0]!.value).toEqual({ x: value });
  const config = folderWith(`x\n${bad}`, schema);
  await expect(runSource(csv, config)).rejects.toThrow(`record 1: x is "${bad}"`);
  expect(readdirSync(config["error.path"])).toEqual(["a"]);
});

test("a file stays until Kafka has it, is continued, and is told from a new one of its name", async () => {
  const config = folderWith("n\n1\n2\n");
  await using first = await startSource(csv, config);
  const [one] = await first.read(3);
  const offsets = [{ partition: one!.sourcePartition, offset: one!.sourceOffset }];
  expect((await runSource(csv, config, { offsets })).records).toMatchObject([{ value: { n: "2" } }]);
  writeFileSync(join(config["input.path"], "a"), "n\n3\n");
  expect((await runSource(csv, config, { offsets })).records).toMatchObject([{ value: { n: "3" } }]);
  expect(readdirSync(config["finished.path"])).toEqual(["a", "a.1"]);
});

test.runIf(process.platform === "linux").each([
  [csv, "n\n25", "000\n"],
  [json, '{"n":25', "000}"],
])("a file that its writer has open is left alone (%#)", async (source, start, rest) => {
  const config = folderWith(start, { "file.minimum.age.ms": "0" });
  const writer = openSync(join(config["input.path"], "a"), "a");
  const early = await runSource(source, config);
  writeSync(writer, rest);
  closeSync(writer);
  expect(early.records).toEqual([]);
  expect((await runSource(source, config)).records).toMatchObject([{ value: { n: "25000" } }]);
});

test("a file that grows after it has left the folder gets a notice", async () => {
  const config = folderWith("n\n25");
  const notices = new MemoryNoticeBoard();
  await using lab = await startSource(
    { ...csv, startTask: (context) => csv.startTask({ ...context, notices } as never) },
    config,
  );
  const [record] = await lab.read(1);
  lab.task.committed?.(record!, null);
  await lab.read(1);
  appendFileSync(join(config["finished.path"], "a"), "000\n");
  await lab.read(1);
  expect(notices.list()).toMatchObject([{ kind: "missing", text: expect.stringContaining("grew after its 4 bytes") }]);
});

test("a quotation mark that is not closed does not join rows", async () => {
  const config = folderWith('id,name\n4,"24 inch\n5,cable\n6,"big" box\n', { "halt.on.error": "false" });
  const { notices, records } = await runSource(csv, config);
  expect([records, readdirSync(config["error.path"])]).toEqual([[], ["a"]]);
  expect(notices).toMatchObject([{ subject: "file:a", kind: "missing" }]);
  const valid = folderWith('title\r\nid,name\r\n4,"""big""\r\nbox"\r\n5,24" screen\r\n6,"big" box\r\n', {
    "csv.skip.lines": "1",
  });
  const names = (await runSource(csv, valid)).records.map(({ value }) => (value as { name: string }).name);
  expect(names).toEqual(['"big"\r\nbox', '24" screen', '"big" box']);
});

test("the owner must be allowed to write all three folders", () => {
  expect(connectorPlaces(csv, folderWith(""))).toMatchObject(
    ["read", "write", "write", "write"].map((operation) => ({ operation })),
  );
});

test("a file that waits holds the folder's time at the last scan without it", () => {
  const marks = new ScanMarks();
  const timesMs = [["a"], ["a"], [], ["b"], ["b", "c"], ["c"], []].map((unread, beganMs) => {
    marks.onScanned(beganMs, unread);
    return marks.completeUpToMs;
  });
  expect(timesMs).toEqual([null, null, 2, 2, 2, 3, 6]);
});

test("the folder is complete once its files are read", async () => {
  const nowMs = Date.now();
  await using source = await startSource(csv, folderWith("id\n1\n", { "file.minimum.age.ms": "0" }));
  const [record] = await source.read(1);
  expect(source.task.completeUpToMs!()).toBeNull();
  source.task.committed!(record!, null);
  await source.task.poll();
  expect(source.task.completeUpToMs!()).toBeGreaterThanOrEqual(nowMs);
  expect(source.task.pollIntervalMs).toBe(24_000);
});
