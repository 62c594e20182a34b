// Merges a client's settings from a file, from single properties and from options. The expected texts were printed by Apache Kafka 4.3's tools with the same
// arguments. `npm run check -- compat kafka-tool-names` compares both directly.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-client-settings-"));
/** One file with settings for several kinds of clients. */
const sharedFile = join(folder, "client.properties");
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
  const settings = [
    ...[`bootstrap.servers=${broker.bootstrap}`, "acks=all", "linger.ms=5", "compression.type=gzip"],
    ...["auto.offset.reset=earliest", "isolation.level=read_committed", "session.timeout.ms=45000"],
    ...["bootstrap.controllers=", "schema.registry.url=http://127.0.0.1:1"],
  ];
  writeFileSync(sharedFile, settings.join("\n"));
  for (const topic of ["letters", "shared", "appended"]) await tool("kafka-topics", "--create", "--topic", topic);
  await tool("kafka-configs", "--topic", "appended", "--alter", "--add-config", "message.timestamp.type=LogAppendTime");
  for (const topic of ["letters", "appended"]) await toolWith("a\nb\nc\n", "kafka-console-producer", "--topic", topic);
});
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

function run(input: string, name: string, ...args: string[]): Promise<BlumRun> {
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap }, input }, name, ...args);
}

async function toolWith(input: string, name: string, ...args: string[]): Promise<string> {
  const { code, error, out } = await run(input, name, ...args);
  expect([code, code === 0 ? "" : error]).toEqual([0, ""]);
  return out;
}

function tool(name: string, ...args: string[]): Promise<string> {
  return toolWith("", name, ...args);
}

test.each([["--consumer-property"], ["--command-property"]])(
  "a group that %s names goes on where it was",
  async (option) => {
    const group = `by-${option}`;
    const read = ["kafka-console-consumer", "--topic", "letters", option, `group.id=${group}`] as const;
    expect(await tool(...read, "--from-beginning", "--max-messages", "1")).toBe("a\n");
    expect(await tool(...read, "--max-messages", "1")).toBe("b\n");
    expect(await tool("kafka-console-consumer", "--topic", "letters", "--group", group, "--max-messages", "1")).toBe(
      "c\n",
    );
  },
);

test("a group without automatic commits keeps none", async () => {
  const properties = ["group.id=silent", "enable.auto.commit=false"].flatMap((one) => ["--command-property", one]);
  const read = ["kafka-console-consumer", "--topic", "letters", "--from-beginning", "--max-messages", "2"] as const;
  expect(await tool(...read, ...properties)).toBe("a\nb\n");
  expect(await tool(...read, ...properties)).toBe("a\nb\n");
});

test("where to begin, by a property", async () => {
  const read = ["kafka-console-consumer", "--topic", "letters", "--max-messages", "1"] as const;
  expect(await tool(...read, "--consumer-property", "auto.offset.reset=earliest")).toBe("a\n");
});

test.each([
  [
    ["--from-beginning", "--consumer-property", "auto.offset.reset=latest"],
    "Can't simultaneously specify --from-beginning and 'auto.offset.reset=latest'",
  ],
  [["--group", "a", "--consumer-property", "group.id=b"], "The group ids provided in different places"],
  [
    ["--partition", "0", "--consumer-property", "group.id=b"],
    "Options group and partition cannot be specified together",
  ],
])("%j contradict each other", async (args, message) => {
  const { code, error } = await run("", "kafka-console-consumer", "--topic", "letters", ...args);
  expect([code, error]).toEqual([1, expect.stringContaining(message)]);
});

test("one file serves all tools", async () => {
  const config = ["--command-config", sharedFile];
  await toolWith("x\ny\n", "kafka-console-producer", "--topic", "shared", ...config);
  expect(await tool("kafka-console-consumer", "--topic", "shared", "--max-messages", "2", ...config)).toBe("x\ny\n");
  await tool(
    "kafka-configs",
    "--group",
    "mailers",
    "--alter",
    "--add-config",
    "share.auto.offset.reset=earliest",
    ...config,
  );
  const share = [
    "kafka-console-share-consumer",
    "--topic",
    "shared",
    "--group",
    "mailers",
    "--max-messages",
    "2",
  ] as const;
  expect(await tool(...share, ...config)).toBe("x\ny\n");
  expect(await tool("kafka-topics", "--list", "--topic", "shared", ...config)).toBe("shared\n");
  expect(await tool("kafka-get-offsets", "--topic", "shared", ...config)).toBe("shared:0:2\n");
  const perf = ["--topic", "shared", "--num-records", "2"];
  expect(await tool("kafka-consumer-perf-test", ...perf, ...config)).toMatch(/, 2, /);
  await tool("kafka-producer-perf-test", ...perf, "--record-size", "9", "--throughput", "-1", ...config);
  const { error } = await run("", "kafka-groups", "--list", ...config);
  expect(error).toBe("Ignored, because no Kafka client has these settings: schema.registry.url\n");
});

test("a slip on the command line is told, with the setting that was meant", async () => {
  const { code, error } = await run(
    "",
    "kafka-console-producer",
    "--topic",
    "letters",
    "--producer-property",
    "linge.ms=5",
  );
  expect([code, error]).toEqual([2, expect.stringContaining("did you mean linger.ms?")]);
});

test("whose time a timestamp is", async () => {
  const shown = ["--from-beginning", "--max-messages", "1", "--formatter-property", "print.timestamp=true"];
  expect(await tool("kafka-console-consumer", "--topic", "appended", ...shown)).toMatch(/^LogAppendTime:\d{13}\ta\n$/);
  expect(await tool("kafka-console-consumer", "--topic", "letters", ...shown)).toMatch(/^CreateTime:\d{13}\ta\n$/);
});

test("an offset that is not there has no line", async () => {
  for (const time of ["32503680000000", "-5", "-6"])
    expect(await tool("kafka-get-offsets", "--topic", "letters", "--time", time), time).toBe("");
  expect(await tool("kafka-get-offsets", "--topic", "letters", "--time", "max-timestamp")).toMatch(
    /^letters:0:[012]\n$/,
  );
});
