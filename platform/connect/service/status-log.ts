// The status topic: the state of every connector and task, the topics that they use, and their notices. Every
// worker writes what its own connectors and tasks do.
import type { ClientOptions, Message } from "@blumfeld/client";
import { type CompactedTopic, TopicTable } from "@blumfeld/service";
import { NoticeStore, type NoticeStoreOptions } from "@blumfeld/service/notices";
import { connectorItem, taskItem, taskOf, type WorkItem } from "../herder/work.ts";
import {
  decodeStatusRecord,
  encodeStatusRecord,
  type Status,
  type StatusRecord,
  type UsedTopic,
} from "../topics/status-records.ts";

/** The statuses of connectors and tasks, read from the records of the status topic. */
class Statuses {
  readonly #statuses = new Map<WorkItem, Status>();
  readonly #topics = new Map<string, Map<string, UsedTopic>>();

  of(item: WorkItem): Status | null {
    return this.#statuses.get(item) ?? null;
  }

  /** The numbers of the connector's tasks that have a status, in order. */
  tasksOf(connector: string): number[] {
    const ids = [...this.#statuses.keys()].map(taskOf);
    return ids.flatMap((id) => (id?.connector === connector ? [id.task] : [])).sort((left, right) => left - right);
  }

  /** Returns what running tasks report about themselves, for example that they wait for another system. Each text begins with the task's name. */
  notices(): readonly { readonly connector: string; readonly text: string }[] {
    return [...this.#statuses].flatMap(([item, { state, trace }]) => {
      const task = taskOf(item);
      if (task === null || state !== "RUNNING" || !trace) return [];
      return [{ connector: task.connector, text: `${task.connector}-${task.task}: ${trace}` }];
    });
  }

  topicsOf(connector: string): readonly string[] {
    return [...(this.#topics.get(connector)?.keys() ?? [])];
  }

  replay(record: StatusRecord): void {
    if (record.kind === "topic") {
      const topics = this.#topics.get(record.connector) ?? new Map<string, UsedTopic>();
      if (record.used === null) topics.delete(record.topic);
      else topics.set(record.topic, record.used);
      if (topics.size === 0) this.#topics.delete(record.connector);
      else this.#topics.set(record.connector, topics);
      return;
    }
    const item = record.kind === "task" ? taskItem(record.id) : connectorItem(record.connector);
    if (record.status === null) this.#statuses.delete(item);
    else this.#statuses.set(item, record.status);
  }
}

export interface StatusLog {
  readonly statuses: Statuses;
  readonly notices: NoticeStore;
  /** Resolves when `statuses` and `notices` have what other workers have written so far. */
  readToEnd(): Promise<void>;
  /** Writes in the background. If a status cannot be written, the error is only logged, because the next status replaces the lost one. */
  write(records: readonly StatusRecord[]): void;
  /** Resolves when everything that was given to `write` is written, or has failed. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

export interface StatusTopicOptions extends CompactedTopic {
  readonly client: ClientOptions;
  onError(error: unknown): void;
}

export async function openStatusTopic(
  { onError, ...topic }: StatusTopicOptions,
  options: NoticeStoreOptions,
): Promise<StatusLog> {
  const { logger } = options;
  const statuses = new Statuses();
  const notices: NoticeStore = new NoticeStore((records) => table.write(records), options);
  const replay = (message: Message): void => {
    const key = message.keyText();
    const value = message.valueText();
    if (key === null) return;
    const record = decodeStatusRecord(key, value);
    if (record === null) notices.replay({ key, value });
    else statuses.replay(record);
  };
  const table = await TopicTable.open({ ...topic, onRecord: replay, onError });
  const underWay = new Set<Promise<void>>();
  return {
    statuses,
    notices,
    readToEnd: () => table.readToEnd(),
    write: (records) => {
      if (records.length === 0) return;
      const written = table
        .write(records.map(encodeStatusRecord))
        .catch((error: unknown) => logger.warn({ err: error, topic: topic.topic }, "a status could not be written"))
        .finally(() => underWay.delete(written));
      underWay.add(written);
    },
    flush: async () => {
      await Promise.all([...underWay, notices.flush()]);
    },
    close: () => table.close(),
  };
}

/** Keeps the statuses of connectors and tasks in memory, for a worker that runs alone and has no status topic. */
export function statusMemory(notices: NoticeStore): StatusLog {
  const statuses = new Statuses();
  return {
    statuses,
    notices,
    readToEnd: async () => {},
    write: (records) => {
      for (const record of records) statuses.replay(record);
    },
    flush: () => notices.flush(),
    close: async () => {},
  };
}
