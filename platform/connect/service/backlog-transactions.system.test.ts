// Tests how many transactions a source's backlog takes, and that its end does not wait for the next record.
import { once } from "node:events";
import { Consumer } from "@blumfeld/client";
import { startService } from "@blumfeld/service";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { defineSource } from "../api/index.ts";
import { ConnectClient } from "../client/index.ts";
import { connectServiceOf } from "./index.ts";

const pollCount = 20;

/** After its backlog, a poll returns only when the task ends. */
const backlogSource = defineSource({
  kind: "source",
  name: "Backlog",
  version: "1",
  settings: {},
  exactlyOnceSupport: () => true,
  start: ({ config }) => ({ taskConfigs: () => [config] }),
  startTask({ config, connector, signal }) {
    let polls = 0;
    const nothing = { partition: null, timestamp: null, key: null, keySchema: null, valueSchema: null, headers: [] };
    return {
      async poll() {
        if (++polls > pollCount) return signal.aborted ? [] : once(signal, "abort").then(() => []);
        const record = { ...nothing, topic: connector, value: "x", sourcePartition: {}, sourceOffset: { polls } };
        return Array(Number(config.records)).fill(record);
      },
    };
  },
});

test.each([
  ["backlog", 200, {}, false],
  ["trickle", 199, {}, true],
  ["named", 200, { "transaction.boundary": "poll" }, true],
])("the source %s with polls of %i records and %j commits each poll: %s", async (name, records, more, commitsEach) => {
  const broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  onTestFinished(() => broker.close());
  const bootstrapServers = broker.bootstrap;
  const properties = { "key.converter": "StringConverter", "value.converter": "StringConverter" };
  await using worker = await startService(connectServiceOf([backlogSource]), { bootstrapServers, port: 0, properties });
  const config = { "connector.class": "Backlog", records: String(records), ...more };
  const client = new ConnectClient({ url: worker.url });
  await vi.waitFor(() => client.call("PUT", `/connectors/${name}/config`, config), { timeout: 30_000 });
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await vi.waitFor(() => consumer.assignTopics([name], "beginning"), { timeout: 30_000 });
  let count = 0;
  let lastOffset = 0;
  for await (const { offset } of consumer) {
    lastOffset = offset;
    if (++count === pollCount * records) break;
  }
  const transactionCount = lastOffset + 2 - count;
  expect(transactionCount === pollCount).toBe(commitsEach);
});
