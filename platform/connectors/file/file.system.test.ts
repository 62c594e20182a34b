// Tests the file connectors on a running broker: a file that goes through a topic into another file is the same afterwards.
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestWorker } from "@blumfeld/connect/runtime/test-support/test-worker.ts";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { connectors } from "../index.ts";
import { LineReader } from "./lines.ts";

let broker: Subject;
const folder = mkdtempSync(join(tmpdir(), "connect-file-"));
const soon = { timeout: 50_000, interval: 100 };

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
}, startMsMax);
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true });
});

const sizeOf = (path: string): number => (existsSync(path) ? statSync(path).size : 0);
const textIn = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");

test("a file goes through a topic into another file, also what is added later and after a restart", async () => {
  const input = join(folder, "in.txt");
  const output = join(folder, "out.txt");
  const lines = Array.from({ length: 30_000 }, (_, index) => `line ${index} with some text – ü`);
  writeFileSync(input, `${lines.join("\n")}\n`);
  const source = { "connector.class": "FileStreamSource", file: input, topic: "lines" };
  const sink = {
    "connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
    file: output,
    topics: "lines",
  };
  {
    await using worker = await TestWorker.start(broker.bootstrap, connectors);
    const [task] = await worker.run("source", source);
    expect(task).toEqual({
      ...source,
      name: "source",
      "task.class": "org.apache.kafka.connect.file.FileStreamSourceTask",
    });
    await worker.run("sink", sink);
    await vi.waitFor(() => expect(sizeOf(output)).toBe(sizeOf(input)), soon);
    appendFileSync(input, "one more\nand half of");
    const half = Buffer.byteLength("and half of");
    await vi.waitFor(() => expect(sizeOf(output)).toBe(sizeOf(input) - half), soon);
    expect(worker.stateOf("sink-0")).toMatchObject({ state: "RUNNING", trace: null });
    expect([...worker.topics]).toEqual(["lines"]);
  }
  appendFileSync(input, " another\n");
  await using worker = await TestWorker.start(broker.bootstrap, connectors);
  await worker.run("source", source);
  await worker.run("sink", sink);
  await vi.waitFor(() => expect(sizeOf(output)).toBe(sizeOf(input)), soon);
  expect(textIn(output) === textIn(input)).toBe(true);
  await worker.stop("source");
  const position = Buffer.byteLength(textIn(input));
  expect(await worker.runtime.offsets("source", source)).toEqual([
    { partition: { filename: input }, offset: { position } },
  ]);
  await worker.stop("sink");
  expect(await worker.runtime.offsets("sink", sink)).toEqual([
    { partition: { kafka_topic: "lines", kafka_partition: 0 }, offset: { kafka_offset: 30_002 } },
  ]);
});

test("a file that is replaced while the worker is stopped is read from its first line", async () => {
  const input = join(folder, "log.txt");
  const output = join(folder, "copy.txt");
  const source = { "connector.class": "FileStreamSource", file: input, topic: "rotated" };
  const sink = { "connector.class": "FileStreamSink", file: output, topics: "rotated" };
  for (const text of ["one\ntwo\n", "uno\ndos\ntres\n"]) {
    writeFileSync(input, text);
    const before = textIn(output);
    await using worker = await TestWorker.start(broker.bootstrap, connectors);
    await worker.run("log", source);
    await worker.run("copy", sink);
    await vi.waitFor(() => expect(textIn(output)).toBe(before + text), soon);
  }
}, 120_000);

test("lines end with \\n, \\r\\n or \\r, wherever the file's bytes are divided", () => {
  const bytes = Buffer.from("a\r\nbü\n\n\rc\r\r\nend\nrest");
  const whole = ["a", "bü", "", "", "c", "", "end"];
  for (let cut = 0; cut <= bytes.length; cut++) {
    const reader = new LineReader(100);
    const lines = [bytes.subarray(0, cut), bytes.subarray(cut)].flatMap((part) => {
      reader.add(part);
      return [...reader.take(2), ...reader.take(100)];
    });
    expect(lines.map(({ text }) => text)).toEqual(whole);
    expect(lines.at(-1)!.position).toBe(100 + bytes.length - 4);
  }
});
