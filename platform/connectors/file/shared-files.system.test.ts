// Tests the file connectors with files that other programs and tasks change at the same time. No broker is needed.
import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recordMaker, startSink, startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { costOfCalls } from "@blumfeld/testing/support/counted-work.ts";
import { afterAll, expect, test } from "vitest";
import { fileStreamSink } from "./file-sink.ts";
import { fileStreamSource } from "./file-source.ts";
import { LineReader } from "./lines.ts";

const folder = mkdtempSync(join(tmpdir(), "connect-shared-files-"));
afterAll(() => rmSync(folder, { recursive: true }));

test("a file that is emptied or renamed while it is read goes on with its first new line", async () => {
  const file = join(folder, "rotated.log");
  writeFileSync(file, "one\ntwo\n");
  await using lab = await startSource(fileStreamSource, { file, topic: "t" });
  const next = async (count: number) =>
    (await lab.read(count)).map(({ sourceOffset, value }) => [value, sourceOffset.position]);
  expect(await next(2)).toEqual([
    ["one", 4],
    ["two", 8],
  ]);
  writeFileSync(file, "three\n");
  expect(await next(1)).toEqual([["three", 6]]);
  renameSync(file, `${file}.1`);
  appendFileSync(`${file}.1`, "four\n");
  writeFileSync(file, "a new file\n");
  expect(await next(2)).toEqual([
    ["four", 11],
    ["a new file", 11],
  ]);
});

test("a file that is replaced while nobody reads it is read from its first line", async () => {
  const file = join(folder, "replaced.log");
  const config = { file, topic: "t" };
  const read = async (stored: Parameters<typeof startSource>[2]) => {
    await using lab = await startSource(fileStreamSource, config, stored);
    const records = await lab.read(100, 2);
    const last = records.at(-1);
    return {
      lines: records.map(({ value }) => value),
      offsets: last === undefined ? stored : [{ partition: last.sourcePartition, offset: last.sourceOffset }],
    };
  };
  writeFileSync(file, "one\ntwo\n");
  const first = await read([]);
  appendFileSync(file, "three\n");
  const second = await read(first.offsets);
  expect([...first.lines, ...second.lines]).toEqual(["one", "two", "three"]);
  writeFileSync(file, "uno\ndos\ntres\ncuatro\n");
  expect((await read(second.offsets)).lines).toEqual(["uno", "dos", "tres", "cuatro"]);
  // An offset that a user or Java's worker has stored has no checksum. So it does not show whether the file's content has changed.
  expect((await read([{ partition: { filename: file }, offset: { position: 8 } }])).lines).toEqual(["tres", "cuatro"]);
  writeFileSync(file, "short\n");
  expect((await read([{ partition: { filename: file }, offset: { position: 8 } }])).lines).toEqual(["short"]);
});

test("tasks that write the same file do not mix their lines", async () => {
  const file = join(folder, "shared.txt");
  const lines = ["a", "b"].map((letter) => letter.repeat(3_000_000));
  const make = recordMaker("t");
  await Promise.all(
    lines.map(async (line) => {
      await using lab = await startSink(fileStreamSink, { file });
      for (let count = 0; count < 5; count++) await lab.put([make(line)]);
    }),
  );
  const found = readFileSync(file, "utf8").trimEnd().split("\n");
  expect(found.map((line) => lines.indexOf(line)).sort()).toEqual([0, 0, 0, 0, 0, 1, 1, 1, 1, 1]);
});

test("a single \\r does not make all other lines slow", () => {
  const reader = new LineReader(0);
  const text = `${"a line\n".repeat(300_000)}end\r`;
  reader.add(Buffer.from(text));
  let lineCount = 0;
  const take = (): void => {
    lineCount = reader.take(Number.POSITIVE_INFINITY).length;
  };
  const searchedChars = costOfCalls(
    String.prototype,
    "indexOf",
    take,
    (self, [, from = 0], at) => (at === -1 ? self.length : Number(at) + 1) - Number(from),
  );
  expect(lineCount).toBe(300_000);
  // The text is searched once for each of the two line ends.
  expect(searchedChars).toBeGreaterThanOrEqual(text.length);
  expect(searchedChars).toBeLessThanOrEqual(2 * text.length);
});
