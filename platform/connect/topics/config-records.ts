// The records of the config topic (`config.storage.topic`), in Kafka Connect's format: workers written in Java read ours, and we read theirs.
import { type Owner, ownerIn } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { TargetState, TaskId } from "../runtime/runtime.ts";
import type { SourceDefault } from "../settings/source-default.ts";
import { JsonFields, jsonFields, type TopicRecord } from "./json-records.ts";

export type ConfigRecord =
  /** The configuration of a connector. Null: the connector was deleted. Without an owner, it runs as the worker. */
  | {
      readonly kind: "connector";
      readonly connector: string;
      readonly config: Config | null;
      readonly owner?: Owner;
      readonly sourceDefault?: SourceDefault;
    }
  /** The configuration of a task. It takes effect only with the connector's next `commit` record. */
  | { readonly kind: "task"; readonly id: TaskId; readonly config: Config }
  | { readonly kind: "commit"; readonly connector: string; readonly taskCount: number }
  | { readonly kind: "target"; readonly connector: string; readonly target: TargetState | null }
  | { readonly kind: "restart"; readonly connector: string; readonly request: RestartRequest }
  /** The producers of the connector's earlier tasks are fenced, so they can write nothing more. The tasks 0 to `taskCount` - 1 may write now. */
  | { readonly kind: "fencing"; readonly connector: string; readonly taskCount: number }
  /** Whose deleted connector has left offsets under this name; null: nobody's. Other workers skip this record. */
  | { readonly kind: "former-owner"; readonly connector: string; readonly owner: string | null }
  | { readonly kind: "session-key"; readonly sessionKey: SessionKey }
  | { readonly kind: "logger"; readonly namespace: string; readonly level: string };

export interface RestartRequest {
  readonly includeTasks: boolean;
  readonly onlyFailed: boolean;
}

/** The secret that workers sign their requests to each other with. */
export interface SessionKey {
  readonly key: Buffer;
  /** Java's name of the algorithm with which the workers sign, such as HmacSHA256. */
  readonly algorithm: string;
  readonly createdMs: number;
}

const prefixes = {
  connector: "connector-",
  task: "task-",
  commit: "commit-",
  target: "target-state-",
  restart: "restart-connector-",
  fencing: "tasks-fencing-",
  logger: "logger-cluster-",
  formerOwner: "blumfeld-former-owner-",
} as const;
const sessionKeyKey = "session-key";
/** The field beside `properties` that has a connector's owner. No setting can reach it, and other workers ignore it. */
const ownerField = "blumfeld.owner";
const sourceDefaultField = "blumfeld.source.default";

export function encodeConfigRecord(record: ConfigRecord): TopicRecord {
  switch (record.kind) {
    case "connector":
      return row(
        prefixes.connector + record.connector,
        record.config && {
          properties: record.config,
          [ownerField]: record.owner,
          [sourceDefaultField]: record.sourceDefault,
        },
      );
    case "task":
      return row(`${prefixes.task}${record.id.connector}-${record.id.task}`, { properties: record.config });
    case "commit":
      return row(prefixes.commit + record.connector, { tasks: record.taskCount });
    case "target":
      return row(prefixes.target + record.connector, record.target && targetFields(record.target));
    case "restart": {
      const { includeTasks, onlyFailed } = record.request;
      return row(prefixes.restart + record.connector, { "include-tasks": includeTasks, "only-failed": onlyFailed });
    }
    case "fencing":
      return row(prefixes.fencing + record.connector, { "task-count": record.taskCount });
    case "former-owner":
      return row(prefixes.formerOwner + record.connector, record.owner === null ? null : { owner: record.owner });
    case "session-key": {
      const { algorithm, createdMs, key } = record.sessionKey;
      return row(sessionKeyKey, { key: key.toString("base64"), algorithm, "creation-timestamp": createdMs });
    }
    case "logger":
      return row(prefixes.logger + record.namespace, { level: record.level });
  }
}

function sourceDefaultIn(record: JsonFields): SourceDefault {
  const fields = new JsonFields(record.object(sourceDefaultField));
  return { obstacle: fields.textOrNull("obstacle"), offsetsTopic: fields.textOrNull("offsetsTopic") ?? undefined };
}

/** Decodes a record of the config topic. Returns null if this version does not know the kind of record. Throws if a record of a known kind is damaged. */
export function decodeConfigRecord(key: string, value: string | null): ConfigRecord | null {
  const fields = value === null ? null : jsonFields(value);
  const rest = (prefix: string): string => key.slice(prefix.length);
  if (key.startsWith(prefixes.connector)) {
    const owner = fields?.has(ownerField) === true ? ownerIn(fields.object(ownerField)) : null;
    const config = fields && configIn(fields);
    const sourceDefault = fields?.has(sourceDefaultField) === true ? sourceDefaultIn(fields) : null;
    const connector = rest(prefixes.connector);
    return { kind: "connector", connector, config, ...(owner && { owner }), ...(sourceDefault && { sourceDefault }) };
  }
  if (key.startsWith(prefixes.target))
    return { kind: "target", connector: rest(prefixes.target), target: fields && targetIn(fields) };
  if (key.startsWith(prefixes.formerOwner))
    return { kind: "former-owner", connector: rest(prefixes.formerOwner), owner: fields?.text("owner") ?? null };
  if (fields === null) return null;
  if (key.startsWith(prefixes.task))
    return { kind: "task", id: taskIdIn(rest(prefixes.task)), config: configIn(fields) };
  if (key.startsWith(prefixes.commit))
    return { kind: "commit", connector: rest(prefixes.commit), taskCount: fields.count("tasks") };
  if (key.startsWith(prefixes.restart)) {
    const request = { includeTasks: fields.isTrue("include-tasks"), onlyFailed: fields.isTrue("only-failed") };
    return { kind: "restart", connector: rest(prefixes.restart), request };
  }
  if (key.startsWith(prefixes.fencing))
    return { kind: "fencing", connector: rest(prefixes.fencing), taskCount: fields.count("task-count") };
  if (key.startsWith(prefixes.logger))
    return { kind: "logger", namespace: rest(prefixes.logger), level: fields.text("level") };
  if (key !== sessionKeyKey) return null;
  const sessionKey = {
    key: Buffer.from(fields.text("key"), "base64"),
    algorithm: fields.text("algorithm"),
    createdMs: fields.count("creation-timestamp"),
  };
  return { kind: "session-key", sessionKey };
}

const row = (key: string, fields: object | null): TopicRecord => ({
  key,
  value: fields === null ? null : JSON.stringify(fields),
});

/**
 * Workers older than Kafka 3.5 read only `state`, and do not know the state STOPPED. So `state` is PAUSED for a stopped connector, and these workers pause it.
 */
function targetFields(target: TargetState): object {
  return { state: target === "STOPPED" ? "PAUSED" : target, "state.v2": target };
}

function targetIn(fields: JsonFields): TargetState {
  const state = fields.has("state.v2") ? fields.text("state.v2") : fields.text("state");
  if (state === "STARTED" || state === "PAUSED" || state === "STOPPED") return state;
  throw new TypeError(`the target state ${state} is unknown`);
}

/** Returns the settings in the field `properties`. The object has no prototype, so that a setting may have any name. */
function configIn(fields: JsonFields): Config {
  const config: Record<string, string> = Object.create(null);
  for (const [name, value] of Object.entries(fields.object("properties")))
    if (value !== null) config[name] = String(value);
  return config;
}

function taskIdIn(text: string): TaskId {
  const dash = text.lastIndexOf("-");
  const task = Number(text.slice(dash + 1));
  if (dash < 1 || !Number.isSafeInteger(task) || task < 0) throw new TypeError(`task-${text} names no task`);
  return { connector: text.slice(0, dash), task };
}
