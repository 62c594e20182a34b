// What an application does about times from the future, and about brokers that are away when it starts.
import { Producer, string } from "@blumfeld/client";
import { TcpNetwork } from "@blumfeld/host/transport";
import { StreamsBuilder } from "@blumfeld/streams";
import { expect, test } from "vitest";
import { lineLogger } from "../../support/line-logger.ts";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const timeout = 120_000;
const world = new World({ "group.initial.rebalance.delay.ms": 0 });

test.each(["at_least_once", "exactly_once_v2"] as const)(
  "an aggregate goes on whose time its topics would refuse (%s)",
  { timeout },
  async (processingGuarantee) => {
    const [input, strict, lenient] = ["in", "strict", "lenient"].map((name) => `${name}-${processingGuarantee}`);
    const configs = { "message.timestamp.after.max.ms": String(2 * 86_400_000) };
    await world.admin.createTopics([{ name: input!, configs }, { name: strict! }, { name: lenient!, configs }]);
    const timestamp = Date.now() + 86_400_000;
    await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
    await producer.send({ topic: input!, key: "k", value: "a", timestamp });
    const builder = new StreamsBuilder();
    const grouped = builder.stream(input!, text).groupBy(() => "all", text);
    const joined = grouped.reduce((one, other) => one + other).toStream();
    for (const topic of [strict!, lenient!]) joined.to(topic, text);
    const logger = lineLogger();
    await using app = world.newApp(builder.build(), { applicationId: input!, processingGuarantee, logger });
    await app.start();
    for (const topic of [strict!, lenient!]) expect(await world.recordsOf(topic, 1)).toEqual(["all=a"]);
    const latest = await world.admin.listOffsets([{ topic: lenient!, partition: 0, spec: "max-timestamp" }]);
    expect(latest).toMatchObject([{ timestamp }]);
    expect(JSON.stringify(logger.lines)).toContain("written with the present time");
  },
);

test("an exactly-once application waits for its brokers at the start, up to the user's limit", {
  timeout,
}, async () => {
  await world.createTopics({ early: 1 });
  let isAway = true;
  const network = new TcpNetwork();
  const connect = network.connect.bind(network);
  network.connect = (...given) => (isAway ? Promise.reject(new Error("ECONNREFUSED")) : connect(...given));
  const builder = new StreamsBuilder();
  builder.stream("early", text).foreach(() => {});
  const logger = lineLogger();
  const clients = { producer: { blockMsMax: 500, ports: { network } } };
  const options = { applicationId: "early", processingGuarantee: "exactly_once_v2", clients, logger } as const;
  await using impatient = world.newApp(builder.build(), { ...options, outageMsMax: 0 });
  await expect(impatient.start()).rejects.toThrow("initTransactions");
  expect(impatient.failure).toBeInstanceOf(Error);
  await using app = world.newApp(builder.build(), options);
  const started = app.start();
  await until(() => JSON.stringify(logger.lines).includes("so the streams application waits"));
  isAway = false;
  await started;
  await until(() => app.state === "running");
});
