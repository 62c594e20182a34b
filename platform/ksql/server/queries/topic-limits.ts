// Finds out which records the topics of a query would refuse, so that the query can skip them before they change its state.
import type { Admin } from "@blumfeld/client";
import type { TopicLimits } from "../../plan/index.ts";
import type { Tuning } from "../base/streams-settings.ts";

/** The defaults of Kafka 4, for a user who may not read a topic's settings. */
const defaults = {
  "message.timestamp.after.max.ms": 3_600_000,
  "message.timestamp.before.max.ms": Infinity,
  "max.message.bytes": 1_048_588,
};
const requestBytesDefault = 1_048_576;
/**
 * The bytes that a batch needs beside a record's value. A changelog record that is refused would stop the query, so the
 * allowance for state also has room for a long key.
 */
const sinkOverheadBytes = 80;
const stateOverheadBytes = 4096;

/**
 * Reads from a topic's settings which times and sizes its records may have. `topic` is the sink's or, for a SOURCE
 * TABLE, the source's. Internal topics are taken to accept the same times.
 */
export async function topicLimitsOf(admin: Admin, topic: string, { clients }: Tuning): Promise<TopicLimits> {
  const keys = [...Object.keys(defaults), "cleanup.policy"];
  const { entries, error } = (await admin.describeConfigs([{ type: "topic", name: topic }], { keys }))[0]!;
  const settingOf = (name: keyof typeof defaults): number =>
    error === null ? Number(entries.find((entry) => entry.name === name)?.value ?? Infinity) : defaults[name];
  const { compression = "none", requestBytesMax = requestBytesDefault } = clients?.producer ?? {};
  // The brokers measure a batch after its compression, so the topic's limit says nothing about a compressed record.
  const topicBytesMax = compression === "none" ? settingOf("max.message.bytes") : Infinity;
  return {
    aheadMsMax: settingOf("message.timestamp.after.max.ms"),
    behindMsMax: settingOf("message.timestamp.before.max.ms"),
    needsKey:
      error === null && entries.some(({ name, value }) => name === "cleanup.policy" && /compact/.test(value ?? "")),
    sinkBytesMax: Math.min(requestBytesMax, topicBytesMax) - sinkOverheadBytes,
    // With a very small `max.request.size`, the allowance takes at most half of it.
    stateBytesMax: Math.max(requestBytesMax - stateOverheadBytes, requestBytesMax / 2),
  };
}
