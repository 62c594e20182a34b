// Tests what the everyday commands say about slips, offsets and deletions, against a broker in memory.
import { Admin } from "@blumfeld/client";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startTemporaryCluster } from "../temporary/temporary-cluster.ts";

let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
});
afterAll(() => broker.close());

/** No service listens on port 1. */
const nowhere = "http://127.0.0.1:1";

function blum(line: string | readonly string[], input = ""): Promise<BlumRun> {
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_GATEWAY: nowhere };
  return runBlumWith({ environment, input }, ...(typeof line === "string" ? line.split(" ") : line));
}

const exists = async (topic: string): Promise<boolean> => (await blum("topic list")).out.includes(`\n${topic} `);

describe("produce", () => {
  const table = "id,zip,amount\n1,01067,9.50\n2,10115,\n";

  test("stores the columns of --numbers with their digits, and names the others that could be", async () => {
    expect((await blum("produce numbers --input csv --numbers amount", table)).error).toContain("--numbers id would");
    expect((await blum("consume numbers --exit")).out).toBe(
      '{"id":"1","zip":"01067","amount":9.50}\n{"id":"2","zip":"10115","amount":null}\n',
    );
  });

  test("reads decimal commas if it is told to", async () => {
    await blum("produce commas --input csv --numbers v --decimal-comma", "a;v\nx;-1.234,50\ny;12.500\n");
    expect((await blum("consume commas --exit")).out).toBe('{"a":"x","v":-1234.50}\n{"a":"y","v":12500}\n');
  });

  test.each([
    ["points", " --no-decimal-comma", "a;v\nx;1.234\n", '{"a":"x","v":1.234}\n'],
    ["proven", "", "a;v\nx;0.5\ny;1.234\n", '{"a":"x","v":0.5}\n{"a":"y","v":1.234}\n'],
    ["english", "", "a,v\nx,1.234\n", '{"a":"x","v":1.234}\n'],
  ])("reads 1.234 as a fraction if it can be nothing else: %s", async (topic, option, input, stored) => {
    await blum(`produce ${topic} --input csv --numbers v${option}`, input);
    expect((await blum(`consume ${topic} --exit`)).out).toBe(stored);
  });

  test.each([
    ["--input csv --numbers v", "a;v\nx;12\ny;1.234\n", 1, "the cell 1.234 of the column v may mean 1234"],
    ["--input csv --numbers v", "a;v\nx;9,5\n", 1, "add --decimal-comma"],
    ["--input csv --numbers v --decimal-comma", "a;v\nx;9.5\n", 1, "9.5 of the column v is not a number"],
    ["--input csv --decimal-comma", "a;v\nx;9,5\n", 2, "--decimal-comma needs --numbers, or a schema"],
    ["--no-decimal-comma", "x\n", 2, "--no-decimal-comma does not apply to --input lines"],
    ["--input csv --numbers zip", table, 1, "the cell 01067 of the column zip is not a number"],
    ["--input csv --numbers price", table, 1, "no column is named price"],
    ["--input csv --key id", table, 0, "--key-column id takes the keys"],
    ["--key-column id", "{}\n", 2, "--key-column does not apply to --input lines"],
    ["--input json -K :", "", 2, "--key-delimiter does not apply to --input json"],
    ["--key 42", '{\n  "id": 42\n}\n', 0, "--input whole"],
  ])("remarks on %s", async (options, input, code, remark) => {
    expect(await blum(`produce slips ${options}`, input)).toMatchObject({
      code,
      error: expect.stringContaining(remark),
    });
  });
});

test("a topic shows its offsets, and the partition that a key gets", async () => {
  await blum("topic create keyed --partitions 5");
  await blum("produce keyed --key cleo", "a\nb\nc\n");
  await blum("topic truncate keyed --before -2 --yes");
  const partition = Number((await blum("consume keyed --count 1 --format %p")).out);
  const [topic] = JSON.parse((await blum("topic describe keyed --key cleo --json")).out).topics;
  expect(topic).toMatchObject({ offsets: 2, keyPartition: partition });
  expect(topic.partitions[partition]).toMatchObject({ startOffset: 1, endOffset: 3 });
  expect((await blum(`topic ls --bootstrap-server=${broker.bootstrap}`)).out).toMatch(/^keyed .* 2$/m);
});

test("a group reads to the end, and continues there", async () => {
  await blum("produce grouped", "a\n");
  expect((await blum("consume grouped --group once --exit --from-beginning")).out).toBe("a\n");
  await blum("produce grouped", "b\n");
  expect((await blum("consume grouped --group once --exit")).out).toBe("b\n");
});

describe("topic delete", () => {
  test("says what is lost and who has read it, and then deletes", async () => {
    await blum("produce used", "a\nb\n");
    await blum("consume used --group billing --count 1");
    const preview = /loses up to 2 records.*`billing` has read it/s;
    expect((await blum("topic delete used --dry-run")).out).toMatch(preview);
    expect((await blum("topic truncate used --before end")).error).toContain("`billing` has read it");
    expect(await exists("used")).toBe(true);
    expect(await blum("topic delete used")).toEqual({
      code: 0,
      out: "deleted used\n",
      error: expect.stringMatching(preview),
    });
    expect(await exists("used")).toBe(false);
  });

  test("deletes nothing if one of the topics is a service's, unless it is told to", async () => {
    await blum("topic create plain connect-configs");
    const refused = await blum("topic delete plain connect-configs");
    expect(refused).toMatchObject({ code: 1, error: expect.stringMatching(/Kafka Connect stores.*--yes/s) });
    expect([await exists("plain"), await exists("connect-configs")]).toEqual([true, true]);
    expect((await blum("topic delete plain connect-configs --yes")).code).toBe(0);
    expect(await blum("topic delete connect-configs --if-exists")).toEqual({ code: 0, out: "", error: "" });
    expect(await exists("connect-configs")).toBe(false);
  });
});

test("an unknown setting of a topic is refused in Kafka's words", async () => {
  expect((await blum("topic create wrong --set retnetion.ms=1")).error).toContain(
    "Unknown topic config name: retnetion.ms; did you mean retention.ms?",
  );
});

describe("sql without a gateway", () => {
  beforeAll(() => blum("produce sales --input csv", 'city,amount\n=1+1,9.5\n"a,b",100\n'));

  test.each([
    ["CREATE MATERIALIZED TABLE t AS SELECT city FROM sales", "only a view.*--detach"],
    ["SHOW JOBS", "only what this session has started.*--detach"],
    ["CREATE VIEW v AS SELECT city FROM sales", "Nothing was kept"],
    ["CREATE TABLE t AS SELECT city FROM sales", "CREATE MATERIALIZED TABLE.*--detach"],
  ])("says what %s does not do", async (statement, remark) => {
    expect((await blum(["sql", statement])).error).toMatch(new RegExp(remark));
  });

  test("does not warn of a view that the script uses, and writes CSV that a spreadsheet takes as text", async () => {
    const script = "CREATE VIEW v AS SELECT city, amount FROM sales; SELECT * FROM v ORDER BY amount";
    const { error, out } = await blum(["sql", script, "--csv"]);
    expect(out).toBe(`city,amount\n'=1+1,9.5\n"a,b",100.0\n`);
    expect(error).not.toContain("Warning");
  });
});

test("the error of a refused connection names blum start", async () => {
  const first = await startBroker({ storage: "memory", port: 0 });
  const { bootstrap } = first;
  await first.close();
  const { code, error } = await blum(`topic list --bootstrap ${bootstrap} --timeout 0.2`);
  expect({ code, error }).toEqual({ code: 1, error: expect.stringContaining("`blum start` starts one") });
});

test("a temporary cluster takes its topics' partitions and its address from Kafka's settings", async () => {
  const set = ["num.partitions=3", "listeners=PLAINTEXT://localhost:0", "port=0"];
  await using cluster = await startTemporaryCluster({ brokers: "1", topic: ["usual", "own:2"], set });
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  const topics = await admin.describeTopics(["usual", "own"]);
  expect(topics.map(({ partitions }) => partitions.length)).toEqual([3, 2]);
  const differing = { brokers: "1", topic: [], set: ["listeners=PLAINTEXT://:1", "port=2"] };
  await expect(startTemporaryCluster(differing)).rejects.toThrow("port=2 differs");
});
