// Tests `blum top`: rates from samples, keys, the layout, and the whole command against a broker in this process at a terminal that `script` simulates.
import { spawn, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Admin, Consumer, Producer, ShareConsumer } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { figuresOf } from "./figures.ts";
import { bytesIn, type Sample } from "./sample.ts";
import { keysIn } from "./terminal.ts";
import { draw, onKey, type ViewState, viewAtStart } from "./view.ts";

function sampleAt(atMs: number, ends: readonly number[], committed: readonly number[], bytes = 0): Sample {
  const places = ends.map((endOffset, partition) => ({
    topic: partition < 2 ? "orders" : "mails",
    partition,
    endOffset,
  }));
  return {
    atMs,
    clusterId: "c",
    controllerId: 1,
    isPartial: false,
    brokers: [1, 2].map((id) => ({ id, address: `broker-${id}:9092` })),
    partitions: places.map((one) => ({
      ...one,
      leader: 1 + (one.partition % 2),
      replicas: [1, 2],
      isr: one.partition === 0 ? [1] : [1, 2],
    })),
    groups: [
      {
        groupId: "billing",
        type: "consumer",
        state: "Stable",
        partitions: places.map(({ endOffset, partition, topic }) => {
          const offset = committed[partition]!;
          return { topic, partition, offset, endOffset, lag: endOffset - offset, lagSeconds: partition * 10 };
        }),
      },
    ],
    bytes: new Map([["orders", { in: bytes, out: 0 }]]),
  };
}

const figures = figuresOf(
  sampleAt(0, [100, 50, 7], [90, 50, 0]),
  sampleAt(2000, [300, 50, 8], [190, 50, 1], 4_000_000),
);

test("what grew, by the second", () => {
  expect(figures.topics).toEqual([
    {
      topic: "orders",
      partitions: 2,
      underReplicated: 1,
      recordsIn: 100,
      recordsOut: 50,
      bytesIn: 2_000_000,
      bytesOut: 0,
    },
    {
      topic: "mails",
      partitions: 1,
      underReplicated: 0,
      recordsIn: 0.5,
      recordsOut: 0.5,
      bytesIn: null,
      bytesOut: null,
    },
  ]);
  expect(figures.groups).toEqual([
    { group: "billing", type: "consumer", state: "Stable", topics: 2, recordsOut: 50.5, lag: 117, lagSeconds: 20 },
  ]);
  expect(figures.brokers.map(({ holds, leads, recordsIn }) => [leads, holds, recordsIn])).toEqual([
    [2, 3, 100.5],
    [1, 3, 0],
  ]);
  expect(figuresOf(null, sampleAt(0, [1], [0])).recordsIn).toBeNull();
  // The end offset is lower than before because the topic was created again, so the count of its records starts at 0.
  expect(figuresOf(sampleAt(0, [100], [0]), sampleAt(1000, [5], [0])).recordsIn).toBe(5);
});

const size = { columns: 100, rows: 10 };
const press = (state: ViewState, ...keys: string[]): ViewState =>
  keys.reduce((before, key) => onKey(before, key, 6)!, state);

test("a page as text, as many lines as the screen has", () => {
  expect(draw(figures, viewAtStart, size)).toEqual([
    "00:00:02  2 brokers  3 partitions, 1 under-replicated  101 records/s in  51 out",
    "[topics]  groups   partitions   brokers ",
    "",
    "TOPIC   IN/S*  OUT/S  BYTES IN/S  BYTES OUT/S  PARTITIONS  UNDER-REPLICATED",
    "orders    100     50     2.00 MB      0.00 MB           2                 1",
    "mails     0.5    0.5           -            -           1                 0",
    "",
    "",
    "",
    "q quit  tab or t g p b page  ← → sort  r reverse  ↑ ↓ scroll  space pause",
  ]);
  expect(draw(figures, viewAtStart, size, { problem: "no broker answers\nat all" })[2]).toBe("no broker answers");
  const groups = draw(figures, press(viewAtStart, "tab"), size);
  expect(groups.slice(3, 5)).toEqual([
    "GROUP    STATE   OUT/S  LAG*  BEHIND  TOPICS  TYPE",
    "billing  Stable     51   117    20 s       2  consumer",
  ]);
  for (const columns of [1, 20, 300])
    for (const rows of [5, 24]) {
      const lines = draw(figures, viewAtStart, { columns, rows });
      expect(lines).toHaveLength(rows);
      expect(lines.every((line) => [...line].length <= columns)).toBe(true);
    }
});

test("keys: pages, columns to sort by, the other way round, the end", () => {
  const firstOf = (state: ViewState): string => draw(figures, state, size)[4]!.split(" ")[0]!;
  expect(firstOf(viewAtStart)).toBe("orders");
  expect(firstOf(press(viewAtStart, "r"))).toBe("mails");
  expect(firstOf(press(viewAtStart, "left"))).toBe("mails");
  expect(press(viewAtStart, "b").page).toBe("brokers");
  expect(press(viewAtStart, "tab", "tab", "tab", "tab")).toEqual(viewAtStart);
  expect(draw(figures, press(viewAtStart, "p", "down"), size)[4]).toContain("mails");
  expect(press(viewAtStart, "up", " ")).toMatchObject({ firstRow: 0, isPaused: true });
  for (const key of ["q", "ctrl-c", "escape"]) expect(onKey(viewAtStart, key, 6)).toBeNull();
  expect(keysIn("\u001b[A\u001b[5~q\u001bOBg\t\u0003")).toEqual(["up", "page-up", "q", "down", "g", "tab", "ctrl-c"]);
});

test("bytes of several metrics pages", () => {
  const page = `# TYPE kafka_server_brokertopicmetrics_bytesin_total counter
kafka_server_brokertopicmetrics_bytesin_total 9
kafka_server_brokertopicmetrics_bytesin_total{topic="orders"} 5
kafka_server_brokertopicmetrics_bytesout_total{topic="orders",} 1e3
`;
  expect(bytesIn([page, page])).toEqual(new Map([["orders", { in: 10, out: 2000 }]]));
});

let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send(Array.from({ length: 20 }, () => ({ topic: "orders", value: "x" })));
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, groupId: "billing" });
  await consumer.commit([{ topic: "orders", partition: 0, offset: 15 }]);
});
afterAll(() => broker.close());

test("--once: one look, as tables or as JSON", { timeout: 30_000 }, async () => {
  const args = ["top", "--once", "-i", "0.3", "-b", broker.bootstrap];
  const text = (await runBlumWith({}, ...args)).out;
  expect(text).toMatch(/^TOPIC +IN\/S/);
  expect(text).toMatch(/^billing +Empty +0 +5 /m);
  const json = JSON.parse((await runBlumWith({}, ...args, "--json")).out);
  expect(json.groups).toMatchObject([{ group: "billing", lag: 5 }]);
  expect(json.topics).toMatchObject([{ topic: "orders", recordsIn: 0 }]);
  expect((await runBlumWith({}, "top", "-i", "x")).error).toContain("--interval x is not between");
});

test("a share group: the records that none of its members has finished", { timeout: 30_000 }, async () => {
  const clientOptions = { bootstrapServers: broker.bootstrap };
  await using admin = new Admin(clientOptions);
  const changes = [{ name: "share.auto.offset.reset", operation: "set", value: "earliest" }] as const;
  await admin.alterConfigs([{ type: "group", name: "mails", changes }]);
  const consumer = new ShareConsumer({ ...clientOptions, groupId: "mails", acknowledgement: "explicit" });
  consumer.subscribe(["orders"]);
  const messages = await consumer.poll(20_000);
  expect(messages).toHaveLength(20);
  // Accept the records 0 to 2 and, after a gap, record 9. Release all others.
  for (const message of messages) message[message.offset < 3 || message.offset === 9 ? "accept" : "release"]();
  await consumer.commit();
  await consumer.close();
  const { out } = await runBlumWith({}, "top", "--once", "-i", "0.3", "-b", broker.bootstrap, "--json");
  const group = JSON.parse(out).groups.find((one: { group: string }) => one.group === "mails");
  expect(group).toMatchObject({ type: "share", state: "Empty", lag: 16, topics: 1 });
  expect(group.lagSeconds).toBeGreaterThan(0);
});

const blum = fileURLToPath(new URL("../../../bin/blum", import.meta.url));
const bundle = fileURLToPath(new URL("../../../dist/blum.mjs", import.meta.url));
const hasTerminals = spawnSync("script", ["--version"]).status === 0 && existsSync(bundle);

test.skipIf(!hasTerminals).each([
  ["q", (child: ReturnType<typeof spawn>) => child.stdin!.write("q")],
  ["Ctrl-C", (child: ReturnType<typeof spawn>) => child.stdin!.write("\u0003")],
])(
  "on a terminal: shows itself, follows keys, and puts back what was there after %s",
  { timeout: 30_000 },
  async (_how, end) => {
    const command = `stty rows 12 cols 100; before=$(stty -g); node ${blum} top -i 0.3 -b ${broker.bootstrap}; code=$?; [ "$before" = "$(stty -g)" ] && echo "as before, $code"`;
    const child = spawn("script", ["-qfec", command, "/dev/null"], { stdio: ["pipe", "pipe", "inherit"] });
    let seen = "";
    child.stdout.on("data", (bytes: Buffer) => {
      seen += bytes.toString();
    });
    const closed = new Promise((resolve) => child.once("close", resolve));
    await expect.poll(() => seen).toContain("orders");
    child.stdin.write("g");
    await expect.poll(() => seen).toContain("billing");
    end(child);
    await closed;
    expect(seen.indexOf("\u001b[?1049h")).toBeGreaterThanOrEqual(0);
    const after = seen.slice(seen.lastIndexOf("\u001b[?25h")).replace(/\r?\n/g, "");
    expect(after).toBe("\u001b[?25h\u001b[?1049las before, 0");
  },
);
