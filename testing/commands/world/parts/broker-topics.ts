// The broker's own lasting work: it delivers delayed records, and keeps records for their retention.
import { dayMs } from "../machine/clocks.ts";
import { idsInTopic, type Part } from "./part.ts";

const delayMs = 2000;
const retentionMs = 7 * dayMs;

export const delayedRecords: Part = {
  name: "delayed-records",
  guarantee: { delivery: "exactly once" },
  holds: [],
  async start(world) {
    const topic = this.name;
    await world.users.createTopic(topic, 1, { "blumfeld.delivery.delay.enable": "true" });
    return {
      accept(rows, producer) {
        const headers = { "deliver-at": `${world.clocks.trueMs + delayMs}` };
        return producer.send(world.recordsOf(topic, rows).map((record) => ({ ...record, headers })));
      },
      output: () => idsInTopic(world, topic),
    };
  },
};

export const retainedWeek: Part = {
  name: "retained-week",
  guarantee: { delivery: "exactly once", retentionMs },
  holds: [],
  async start(world) {
    const topic = this.name;
    await world.users.createTopic(topic, 1, { "retention.ms": `${retentionMs}` });
    return {
      accept: (rows, producer) => producer.send(world.recordsOf(topic, rows)),
      output: () => idsInTopic(world, topic),
    };
  },
};
