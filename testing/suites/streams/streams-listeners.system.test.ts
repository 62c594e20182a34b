// Tests the listeners through which a program learns how the restoring of its stores goes on.
import { Producer, string } from "@blumfeld/client";
import { type StateRestoreListener, StreamsBuilder } from "@blumfeld/streams";
import { expect, test } from "vitest";
import { until, World } from "./world.ts";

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

  const first = world.newApp(topology, { applicationId: "atlas" });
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
  await using second = world.newApp(topology, { applicationId: "atlas" });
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
