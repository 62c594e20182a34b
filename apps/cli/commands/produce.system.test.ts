// Pipes input into `blum produce` and compares the topic's records byte for byte: JSON and text files must arrive unchanged, and no line may be dropped
// silently.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Consumer } from "@blumfeld/client";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

let broker: RunningBroker;
const folder = mkdtempSync(join(tmpdir(), "blumfeld-produce-"));
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0, properties: { ...keepsOldRecords, "num.partitions": 1 } });
});
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

let topicCount = 0;

function blum(input: string | Uint8Array, ...args: readonly string[]): Promise<BlumRun> {
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap }, input }, ...args);
}

interface Produced extends BlumRun {
  readonly records: readonly (readonly [key: string | null, value: string | null])[];
}

/** Runs `blum produce` with this input on a new topic. Returns the records that the topic then contains. */
async function produce(input: string | Uint8Array, ...args: readonly string[]): Promise<Produced> {
  const topic = `input-${topicCount++}`;
  const run = await blum(input, "produce", topic, ...args);
  return { ...run, records: await recordsOf(topic) };
}

async function recordsOf(topic: string): Promise<Produced["records"]> {
  expect((await blum("", "topic", "create", topic, "--if-not-exists")).code).toBe(0);
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap });
  await consumer.assignTopics([topic], "beginning");
  const records: [string | null, string | null][] = [];
  for await (const message of consumer.messages({ until: "end" }))
    records.push([message.keyText(), message.valueText()]);
  return records;
}

function saved(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

describe("JSON lines", () => {
  test.each([
    ['{"id":1,"name":"anna"}', '"id" is not a field of a record'],
    ['{"key":"a","val":1}', '"val" is not a field of a record'],
    ['{"topic":"physics"}', "the object has no key and no value"],
    ["{}", "the object has no key and no value"],
    ['{"value":1,"value":2}', '"value" appears twice'],
    ['{"value":1,"headers":5}', "headers are not pairs"],
    ['{"value":{"base64":"a"}}', "value is not valid base 64"],
    ['[{"value":1}]', "a JSON list, not an object"],
  ])("%s is refused, and nothing is stored", async (line, complaint) => {
    const { code, error, records } = await produce(line, "-i", "json");
    expect(error).toContain(`line 1: ${complaint}`);
    expect([code, records]).toEqual([1, []]);
  });

  test.each([
    '{"id":1669859068457630241}',
    '{"b":1.0,"a":1e400,"2":null,"1":true}',
    '[1, 2,  {"a":"\\u00e9"}]',
    "-0.10",
    '{"base64":"x","more":1}',
  ])("the value %s keeps its text", async (value) => {
    const { error, records } = await produce(`{"key": ${value}, "value": ${value} }\n`, "-i", "json");
    expect([error, records]).toEqual(["", [[value, value]]]);
  });

  test("lines of kcat -J are copied, headers and time with them", async () => {
    await blum(
      '{"key":"k","value":"v","headers":[["a","1"],["b",null]],"timestamp":5000}',
      "produce",
      "original",
      "-i",
      "json",
    );
    const lines = await blum("", "kcat", "-C", "-t", "original", "-e", "-q", "-J", "-b", broker.bootstrap);
    expect(lines.out).toContain('"payload":"v"');
    expect(await blum(lines.out, "produce", "copied", "-i", "json")).toMatchObject({ code: 0, error: "" });
    const [original, copied] = await Promise.all(
      ["original", "copied"].map((topic) => blum("", "consume", topic, "-e", "-f", "%k %s %h %T")),
    );
    expect(copied).toEqual(original);
    expect(copied!.out).toBe("k v a=1,b=NULL 5000");
  });
});

describe("a line that cannot be read", () => {
  const good = Array.from({ length: 700 }, (_, at) => `{"value":"${at}"}\n`).join("");

  test("takes none of those before it away, and the message says where to go on", async () => {
    const file = saved("lines.json", `${good}oops\n{"value":"last"}\n`);
    const { code, error, records } = await produce("", "-i", "json", file);
    expect([code, records.length, records[699]]).toEqual([1, 700, [null, "699"]]);
    expect(error).toContain(`${file}, line 701: not JSON`);
    expect(error).toContain(
      `The 700 records before it were sent; after correcting it, continue with line 701 (tail -n +701 ${file})`,
    );
  });

  test("ends a transaction as if nothing had been sent", async () => {
    const topic = `input-${topicCount++}`;
    const { code, error } = await blum(`${good}oops`, "produce", topic, "-i", "json", "-X", "transactional.id=import");
    expect([code, error]).toEqual([1, expect.stringContaining("which was aborted")]);
    expect((await blum("", "consume", topic, "-e", "--isolation", "read_committed")).out).toBe("");
  });

  test("a record that the cluster refuses is named by its line; the others are there", async () => {
    const lines = Array.from({ length: 100 }, (_, at) => (at === 49 ? "x".repeat(2_000_000) : `${at}`));
    const { code, error, records } = await produce(lines.join("\n"));
    expect([code, records.length]).toEqual([1, 99]);
    expect(error).toContain("1 of 100 records failed (line 50)");
  });

  test("a file that is not there is told before anything is sent", async () => {
    const { code, error, records } = await produce("", saved("there.txt", "a\n"), join(folder, "absent.txt"));
    expect([code, records]).toEqual([1, []]);
    expect(error).toContain("absent.txt");
  });
});

describe("text", () => {
  const text = "größe:値\r\nzwei:2\r\n";
  const expected = [
    ["größe", "値"],
    ["zwei", "2"],
  ];
  const utf16 = Buffer.from(`\ufeff${text}`, "utf16le");
  test.each([
    ["UTF-8", Buffer.from(text)],
    ["UTF-8 with a byte order mark", Buffer.from(`\ufeff${text}`)],
    ["UTF-16 as Windows writes it", utf16],
    ["UTF-16 the other way round", Buffer.from(utf16).swap16()],
  ])("%s", async (_, input) => {
    expect((await produce(input, "-K", ":")).records).toEqual(expected);
    const topic = `input-${topicCount++}`;
    const keyed = ["--property", "parse.key=true", "--property", "key.separator=:"];
    await blum(input, "kafka-console-producer", "--bootstrap-server", broker.bootstrap, "--topic", topic, ...keyed);
    expect(await recordsOf(topic)).toEqual(expected);
    const kcat = `input-${topicCount++}`;
    await blum(input, "kcat", "-P", "-t", kcat, "-K", ":", "-b", broker.bootstrap);
    expect((await recordsOf(kcat))[0]![0]).toBe("größe");
  });

  test("what is in another encoding is refused by its line, and read where the encoding is named", async () => {
    const latin = Buffer.from("eins\ngröße\n", "latin1");
    const refused = await produce(latin);
    expect(refused).toMatchObject({ code: 1, records: [[null, "eins"]] });
    expect(refused.error).toMatch(/line 2: .* is not valid UTF-8\n.*--encoding windows-1252/);
    expect((await produce(latin, "--encoding", "windows-1252")).records[1]).toEqual([null, "größe"]);
    expect((await produce(Buffer.from("eins\n", "utf16le"))).error).toContain("line 1: the input contains a zero byte");
    expect((await produce(Buffer.from("größe\n", "utf16le"), "--encoding", "utf-16le")).records).toEqual([
      [null, "größe"],
    ]);
    expect((await produce("", "--encoding", "klingon")).code).toBe(2);
  });

  test("bytes go as they are where they are asked for, and in whole files", async () => {
    const bytes = Buffer.from([0xef, 0xbb, 0xbf, 0xff, 0, 0x0d, 0x41]);
    const topic = "bytes";
    await blum(bytes, "produce", topic, "--encoding", "binary");
    await blum("", "produce", topic, "--input", "whole", saved("some.bin", bytes));
    const read = await blum("", "consume", topic, "-e", "--json");
    for (const line of read.out.trimEnd().split("\n"))
      expect(JSON.parse(line).value).toEqual({ base64: bytes.toString("base64") });
  });

  test("lines that end in carriage returns alone are no single record", async () => {
    expect((await produce("a\rb\rc")).error).toContain("line 1: the input has carriage returns but no line ends");
    expect((await produce("10 %\r20 %\ndone\n")).records).toEqual([
      [null, "10 %\r20 %"],
      [null, "done"],
    ]);
  });
});

describe("tables", () => {
  const table = 'id;name;2024\n007;"Smith, ""Al""";1,50\n8;"two\nlines";\n';
  const expected = [
    ["007", '{"id":"007","name":"Smith, \\"Al\\"","2024":"1,50"}'],
    ["8", '{"id":"8","name":"two\\nlines","2024":""}'],
  ];
  const csv = ["--input", "csv", "--key-column", "id"];

  test.each([
    ["semicolons", table],
    ["Windows' line ends and a mark", `\ufeff${table.replaceAll("\n", "\r\n")}`],
    ["Excel's own line", `sep=;\n${table}`],
    ["empty rows and columns", table.replaceAll(/(?<=2024|1,50)$/gm, ";;").replace("\n007", "\n;;\n007")],
    ["blanks behind separators", table.replaceAll(";", "; ")],
    ["lines of old programs", table.replace("two\nlines", "two").replaceAll("\n", "\r")],
    ["tabs", table.replaceAll(";", "\t")],
  ])("%s", async (name, input) => {
    const records = name.startsWith("lines")
      ? [expected[0], ["8", expected[1]![1]!.replace("\\nlines", "")]]
      : expected;
    expect(await produce(input, ...csv)).toMatchObject({ code: 0, error: "", records });
  });

  test("a title above the header is named and left out", async () => {
    const { error, records } = await produce(`Customers of May;;\n\n${table}`, ...csv);
    expect([error, records]).toEqual(["line 1 is above the header and was skipped: Customers of May\n", expected]);
  });

  test("a row of totals stops, until somebody says what becomes of it", async () => {
    const file = saved("sales.csv", `shop,city,sales\nTotal,Paris,1\nShell,Rome,2\nTotal,,3\n`);
    const stopped = await produce("", "--input", "csv", file);
    expect([stopped.code, stopped.records.length]).toEqual([1, 2]);
    expect(stopped.error).toContain("line 4: this looks like a row of totals: Total 3");
    expect(stopped.error).toContain(`continue with line 4 (sed 2,3d ${file})`);
    expect((await produce("", "--input", "csv", "--totals", "skip", file)).records).toHaveLength(2);
    expect((await produce("", "--input", "csv", "--totals", "keep", file)).records).toHaveLength(3);
  });

  test.each([
    ["a,b\n1\n", "line 2: the line has 1 cells, but the header has 2"],
    ["a,b\n1,2,3\n", "line 2: the cell 3 has no column name above it"],
    ["a,a\n1,2\n", "line 1: two columns are named a"],
    ['a,b\n1,"2\n', "line 2: a quoted cell does not end"],
    ["a,b;c\n1,2;3\n", "the delimiter of the cells may be , or ;"],
  ])("%j is refused", async (input, complaint) => {
    expect((await produce(input, "--input", "csv")).error).toContain(complaint);
  });

  test("lines of a table are told apart from records", async () => {
    expect((await produce('"Smith, John",5\n', "-K", ",")).error).toContain(
      "line 1: the key is in quotation marks and contains ,",
    );
    expect((await produce("", saved("plain.csv", "id\n1\n"))).error).toContain("--input csv reads a table");
  });
});
