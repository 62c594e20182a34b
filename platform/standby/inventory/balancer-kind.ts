// The balancer's settings as items of the inventory. The rest of its topic is about the brokers of one cluster.
import { KafkaError } from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import { ensureCompactedTopic, TableWriter } from "@blumfeld/service/topic-table";
import { balancerTopic as topic } from "../base/index.ts";
import { type ItemKind, ifSomeTopics, keepsOwn, writeEach } from "./kind.ts";
import { tableReader } from "./table-reader.ts";

const prefix = "setting/";
const readSettings = tableReader(topic, (key, value) => (key.startsWith(prefix) ? value : null));

export const balancerKind: ItemKind = {
  id: "balancer",
  title: "balancer settings",
  command: "blum balancer set",
  excludedBy: ifSomeTopics,
  async read(cluster) {
    const { items, presence } = await readSettings(cluster);
    if (presence === "present" || presence === "absent") return items;
    const code = presence === "hidden" ? "TOPIC_AUTHORIZATION_FAILED" : "LEADER_NOT_AVAILABLE";
    throw new KafkaError({ code, message: `the topic ${topic} is ${presence}`, retriable: false });
  },
  guard: async () => keepsOwn,
  write: ({ admin, options, timers }, changes) =>
    writeEach([changes], async () => {
      const configs = { "segment.bytes": String(mebibyte) };
      await ensureCompactedTopic(admin, { topic, replicationFactorMin: 1, configs }, options.logger, timers);
      const writer = new TableWriter(options, topic);
      try {
        await writer.write(changes.map(({ key, value }) => ({ key, value })));
        return [];
      } finally {
        await writer.close();
      }
    }),
  nameOf: (key) => key.slice(prefix.length),
};
