// Tests the listeners through which a program learns how the restoring of its stores goes on.
import { Producer, string } from "@blumfeld/client";
import { type StateRestoreListener, StreamsBuilder } from "@blumfeld/streams";
import { expect, test } from "vitest";
import { openTransaction } from "../../support/open-transaction.ts";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const world = new World();

test("a listener is told how tables are restored, and an error in it ends nothing", { timeout: 60_000 }, async () => {
  await world.createTopics({ towns: 1, countries: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(["a", "b", "c"].map((key) => ({ topic: "towns", key, value: key })));
  await producer.send(["x", "y"].map((key) => ({ topic: "countries", key, value: key })));
  const builder = new StreamsBuilder();
  builder.globalTable("countries", { ...text, store: "countries" });
  builder.table("towns", { ...text, store: "towns", type: "memory" });
  const topology = builder.build();
  const sizeOf = (app: ReturnType<typeof world.newApp>) =>
    app
      .stores("towns")
      .reduce((sum, store) => sum + [...(store as unknown as { all(): Iterable<unknown> }).all()].length, 0);

  // Without transactions, the changelog's offsets are those of its records.
  const options = { applicationId: "atlas", processingGuarantee: "at_least_once" } as const;
  const first = world.newApp(topology, options);
  await first.start();
  await until(() => first.state === "running" && sizeOf(first) === 3);
  await first.close();

  const events: string[] = [];
  const note =
    (name: string) =>
    ({ topic }: { readonly topic: string }, ...args: readonly unknown[]) =>
      void events.push([name, topic, ...args].join(" "));
  const listener: StateRestoreListener = {
    onRestoreStart: note("start"),
    onBatchRestored: note("batch"),
    onRestoreEnd: (changelog, ...args) => {
      note("end")(changelog, ...args);
      throw new Error("an error of the listener");
    },
  };
  await using second = world.newApp(topology, options);
  second.setGlobalStateRestoreListener(listener);
  await second.start();
  expect(() => second.setGlobalStateRestoreListener(null)).toThrow("was already started");
  await until(() => second.state === "running");
  expect(events).toEqual([
    "start countries countries 0 2",
    "batch countries countries 1 2",
    "end countries countries 2",
    "start atlas-towns-changelog towns 0 3",
    "batch atlas-towns-changelog towns 2 3",
    "end atlas-towns-changelog towns 3",
  ]);
});

test("a global table is restored with the rows behind an open transaction", async () => {
  await world.createTopics({ rates: 1 });
  const client = { bootstrapServers: world.bootstrapServers };
  const transaction = await openTransaction(client, "rates");
  await using producer = new Producer(client);
  await producer.send({ topic: "rates", key: "euro", value: "1" });
  const builder = new StreamsBuilder();
  builder.globalTable("rates", { ...text, store: "rates" });
  await using app = world.newApp(builder.build(), { applicationId: "rates", isolationLevel: "read_committed" });
  const counts: number[] = [];
  let aborted: Promise<void> | undefined;
  app.setGlobalStateRestoreListener({
    onRestoreStart() {
      aborted = transaction.abort();
    },
    onRestoreEnd: (_changelog, _store, count) => void counts.push(count),
  });
  await app.start();
  await until(() => app.state === "running");
  await aborted;
  expect(counts).toEqual([1]);
});
