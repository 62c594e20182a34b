// The records of the status topic (`status.storage.topic`), in Kafka Connect's format.
import type { PassingNotice, TaskId } from "../runtime/runtime.ts";
import { JsonFields, jsonFields, type TopicRecord } from "./json-records.ts";

/** The state of a connector or a task, as the REST API shows it. Only connectors can be STOPPED. */
export type RunState = "UNASSIGNED" | "RUNNING" | "PAUSED" | "FAILED" | "RESTARTING" | "STOPPED" | "DESTROYED";

export interface Status {
  readonly state: RunState;
  /** The error with which the connector or task failed, with its stack trace; null if it has not failed. */
  readonly trace: string | null;
  /** The address of the worker that has the connector or task, as HOST:PORT. */
  readonly workerId: string;
  /** The generation of the workers' group in which the status was written. */
  readonly generation: number;
  /** The version of the connector's plug-in with which the connector or task runs. */
  readonly version: string | null;
  /** Only Blumfeld's workers write and read this field. */
  readonly notice?: PassingNotice;
}

/** Says that a task of the connector uses a topic. */
export interface UsedTopic {
  readonly topic: string;
  readonly connector: string;
  readonly task: number;
  readonly discoveredMs: number;
}

export type StatusRecord =
  /**
   * `status` is null if the connector or the task no longer exists. `used` is null if the topic is no longer listed as used by the connector. The stored record
   * is then a tombstone.
   */
  | { readonly kind: "connector"; readonly connector: string; readonly status: Status | null }
  | { readonly kind: "task"; readonly id: TaskId; readonly status: Status | null }
  | { readonly kind: "topic"; readonly topic: string; readonly connector: string; readonly used: UsedTopic | null };

const prefixes = { connector: "status-connector-", task: "status-task-", topic: "status-topic-" } as const;
const topicSeparator = ":connector-";

export function encodeStatusRecord(record: StatusRecord): TopicRecord {
  if (record.kind === "topic") {
    const { connector, topic, used } = record;
    const key = `${prefixes.topic}${topic}${topicSeparator}${connector}`;
    if (used === null) return { key, value: null };
    const { discoveredMs, task } = used;
    const value = JSON.stringify({ topic: { name: topic, connector, task, discoverTimestamp: discoveredMs } });
    return { key, value };
  }
  const key =
    record.kind === "connector"
      ? prefixes.connector + record.connector
      : `${prefixes.task}${record.id.connector}-${record.id.task}`;
  if (record.status === null) return { key, value: null };
  const { generation, notice, state, trace, version, workerId } = record.status;
  return { key, value: JSON.stringify({ state, trace, worker_id: workerId, generation, version, notice }) };
}

/** Decodes a record of the status topic. Returns null if this version does not know the kind of record. Throws if a record of a known kind is damaged. */
export function decodeStatusRecord(key: string, value: string | null): StatusRecord | null {
  if (key.startsWith(prefixes.connector))
    return { kind: "connector", connector: key.slice(prefixes.connector.length), status: statusIn(value) };
  if (key.startsWith(prefixes.task)) {
    const dash = key.lastIndexOf("-");
    const task = Number(key.slice(dash + 1));
    if (dash <= prefixes.task.length || !Number.isSafeInteger(task)) throw new TypeError(`${key} names no task`);
    return { kind: "task", id: { connector: key.slice(prefixes.task.length, dash), task }, status: statusIn(value) };
  }
  if (!key.startsWith(prefixes.topic)) return null;
  const separator = key.indexOf(topicSeparator);
  if (separator < 0) throw new TypeError(`${key} names no connector`);
  const topic = key.slice(prefixes.topic.length, separator);
  const connector = key.slice(separator + topicSeparator.length);
  return { kind: "topic", topic, connector, used: value === null ? null : usedTopicIn(topic, connector, value) };
}

function statusIn(value: string | null): Status | null {
  if (value === null) return null;
  const fields = jsonFields(value);
  return {
    state: fields.text("state") as RunState,
    trace: fields.textOrNull("trace"),
    workerId: fields.text("worker_id"),
    generation: fields.count("generation"),
    version: fields.textOrNull("version"),
    ...(fields.has("notice") && {
      notice: { ...noticeIn(new JsonFields(fields.object("notice"))), ...tablesIn(fields.object("notice")) },
    }),
  };
}

function tablesIn({ tablesByLine }: { readonly tablesByLine?: unknown }): Pick<PassingNotice, "tablesByLine"> {
  const isNames = (line: unknown): boolean => Array.isArray(line) && line.every((name) => typeof name === "string");
  return Array.isArray(tablesByLine) && tablesByLine.every(isNames) ? { tablesByLine } : {};
}

const noticeIn = (fields: JsonFields): PassingNotice => ({
  text: fields.text("text"),
  sinceMs: fields.count("sinceMs"),
});

function usedTopicIn(topic: string, connector: string, value: string): UsedTopic {
  const { discoverTimestamp, task } = jsonFields(value).object("topic");
  return { topic, connector, task: Number(task), discoveredMs: Number(discoverTimestamp) };
}
