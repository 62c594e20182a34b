// Runs `blum kcat`. The expected texts are what Debian's kcat 1.7.1 printed for the same records. `npm run check -- compat kcat-forms` compares both commands
// directly.

import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
  await kcatWith(
    "a:one\nb:\n:three\nplain\n\nx:y:z\n",
    "-P",
    "-t",
    "orders",
    "-K:",
    "-H",
    "h1=v1",
    "-H",
    "h2",
    "-H",
    "h3=",
  );
  await kcatWith("b:\n:three\n", "-P", "-t", "orders", "-K:", "-Z");
});
afterAll(() => broker.close());

async function kcatWith(input: string, ...args: string[]): Promise<string> {
  const { code, error, out } = await runBlumWith({ input }, "kcat", ...args, "-b", broker.bootstrap);
  expect([code, code === 0 ? "" : error]).toEqual([0, ""]);
  return out;
}

const kcat = (...args: string[]): Promise<string> => kcatWith("", ...args);

test("-C: values, keys, formats", async () => {
  expect(await kcat("-C", "-t", "orders", "-e", "-q")).toBe("one\n\nthree\nplain\ny:z\n\nthree\n");
  expect(await kcat("-C", "-t", "orders", "-e", "-q", "-K:", "-Z")).toBe(
    "a:one\nb:NULL\nNULL:three\nNULL:plain\nx:y:z\nb:NULL\nNULL:three\n",
  );
  const format = "%t [%p] %o %K %S <%h> %k %s\\x21\\n";
  expect(await kcat("-C", "-t", "orders", "-o", "1", "-c", "2", "-q", "-f", format)).toBe(
    "orders [0] 1 1 0 <h1=v1,h2=NULL,h3=> b !\norders [0] 2 0 5 <h1=v1,h2=NULL,h3=>  three!\n",
  );
});

test("-C -J: a line of JSON", async () => {
  const lines = (await kcat("-C", "-t", "orders", "-o", "-7", "-c", "1", "-q", "-J")).replace(/"ts":\d+/, '"ts":0');
  expect(lines).toBe(
    '{"topic":"orders","partition":0,"offset":0,"tstype":"create","ts":0,"broker":1,"headers":["h1","v1","h2",null,"h3",""],"key":"a","payload":"one"}\n',
  );
  const last = await kcat("-C", "-t", "orders", "-o", "-2", "-c", "1", "-q", "-J");
  expect(last).toContain('"broker":1,"key":"b","payload":null}');
});

test("-C tells where a topic ends, on standard error", async () => {
  const { error } = await runBlumWith({}, "kcat", "-C", "-t", "orders", "-e", "-b", broker.bootstrap);
  expect(error).toBe("% Reached end of topic orders [0] at offset 7: exiting\n");
});

test("-L and -Q", async () => {
  const text = await kcat("-L", "-t", "orders");
  expect(text.replaceAll(broker.bootstrap, "HOST:PORT")).toBe(
    `Metadata for orders (from broker 1: HOST:PORT/1):
 1 brokers:
  broker 1 at HOST:PORT (controller)
 1 topics:
  topic "orders" with 1 partitions:
    partition 0, leader 1, replicas: 1, isrs: 1
`,
  );
  expect(await kcat("-Q", "-t", "orders:0:-1")).toBe("orders [0] offset 7\n");
  expect(await kcat("-Q", "-J", "-t", "orders:0:0")).toBe(
    '{"orders":{"topic":"orders","0":{"partition":0,"offset":0}}}',
  );
});

test("-G goes on where the group was; librdkafka's names of settings are known", async () => {
  const args = [
    "-G",
    "billing",
    "-e",
    "-q",
    "-X",
    "topic.auto.offset.reset=smallest",
    "-X",
    "fetch.wait.max.ms=50",
    "orders",
  ];
  expect((await kcat(...args)).split("\n")).toHaveLength(8);
  expect(await kcat(...args)).toBe("");
});

test("-P in a transaction: all of it is seen at once", async () => {
  await kcatWith("one\ntwo\n", "-P", "-t", "paid", "-X", "transactional.id=payments");
  const { out } = await runBlumWith({}, "transaction", "list", "-b", broker.bootstrap, "--json");
  expect(out).toMatch(/"payments"[^}]*"CompleteCommit"/);
  expect(await kcat("-C", "-t", "paid", "-e", "-q", "-X", "isolation.level=read_committed")).toBe("one\ntwo\n");
});

test("what is called wrongly is told with the next step", async () => {
  const failures: [string[], string][] = [
    [["-P", "-C"], "Do not mix modes"],
    [["-C"], "-t <topic> missing"],
    [["-C", "-t", "orders", "-p", "5"], "Topic orders (with partitions 0..0): partition 5 does not exist"],
    [["-C", "-t", "orders", "-f", "%x"], "Unsupported formatter: %x"],
    [["-Q", "-t", "orders"], '-t orders: expected "topic:partition:timestamp"'],
  ];
  for (const [args, message] of failures) {
    const { code, error } = await runBlumWith({}, "kcat", ...args, "-b", broker.bootstrap);
    expect([code, error.split("\n")[0]]).toEqual([1, `blum: ${message}`]);
    expect(error.split("\n")[1]).toMatch(/^ {6}\S/);
  }
});

test.each(["20000", "0"])("-P takes message.timeout.ms=%s, which Java's producer would refuse", async (timeoutMs) => {
  const topic = `timed-${timeoutMs}`;
  await kcatWith("one\n", "-P", "-t", topic, "-X", `message.timeout.ms=${timeoutMs}`);
  expect(await kcat("-C", "-t", topic, "-e", "-q", "-X", `message.timeout.ms=${timeoutMs}`)).toBe("one\n");
});
