// The notices (lasting warnings to the user) of the persistent queries, in a compacted topic that all servers of the
// service read. The topic is created when the first query starts. A query's id may be used again after TERMINATE, so
// notices are filed under the name of the query's state folder, which is unique: `<id>.<offset of its command>`.
import { within } from "@blumfeld/core/base";
import { TopicTable } from "@blumfeld/service";
import { type Notice, NoticeStore } from "@blumfeld/service/notices";
import { noticeTopicOf } from "../base/names.ts";
import type { Context } from "../base/server-settings.ts";

const flushMsMax = 3000;

interface Opened {
  readonly store: NoticeStore;
  readonly table: TopicTable;
}

export class QueryNotices {
  /** Stores a query's notice about dropped rows, if one is due. `QueryFreshness` counts these rows, and sets this. */
  storeDrops: ((queryId: string) => Promise<void>) | null = null;
  readonly #context: Context;
  readonly #topic: string;
  #opening: Promise<Opened> | null = null;
  #store: NoticeStore | null = null;

  constructor(context: Context, serviceId: string) {
    this.#context = context;
    this.#topic = noticeTopicOf(serviceId);
  }

  /** Returns the notices of the query with this state folder, as far as this server has read them. */
  of(folder: string): Notice[] {
    return this.#store?.of(folder) ?? [];
  }

  /** Opens the topic at the first call. Resolves with the store once it has what other servers have stored so far. */
  async current(): Promise<NoticeStore> {
    // A failure is not remembered, so the next call tries to open the topic again.
    this.#opening ??= this.#open().catch((error: unknown) => {
      this.#opening = null;
      throw error;
    });
    const { store, table } = await this.#opening;
    await table.readToEnd();
    return store;
  }

  /**
   * Deletes the notices of the queries that have ended. `store.owners` lists the folder names under which anything is
   * filed. A failure is only logged, because the next start of a server tries again.
   */
  async forget(hasEnded: (folder: string) => boolean): Promise<void> {
    try {
      const store = await this.current();
      await Promise.all(store.owners.filter(hasEnded).map((folder) => store.forget(folder)));
    } catch (err) {
      this.#context.logger.warn({ topic: this.#topic, err }, "the notices of ended queries cannot be deleted now");
    }
  }

  /** Gives unwritten notices up to `flushMsMax`, and closes the topic if it was ever opened. */
  async close(): Promise<void> {
    const [opened] = await Promise.allSettled([this.#opening]);
    if (opened.status === "rejected" || opened.value === null) return;
    await within(this.#context.timers, flushMsMax, opened.value.store.flush());
    await opened.value.table.close();
  }

  async #open(): Promise<Opened> {
    const { clock, cluster, fail, logger, settings } = this.#context;
    const replicas = settings.get("ksql.internal.topic.replicas");
    const store: NoticeStore = new NoticeStore((records) => table.write(records), { clock, logger });
    const table = await TopicTable.open({
      client: { ...cluster, logger },
      topic: this.#topic,
      replicationFactor: replicas ?? 3,
      replicationFactorMin: replicas ?? 1,
      onRecord: (record) => store.replay({ key: record.keyText() ?? "", value: record.valueText() }),
      onError: fail,
    });
    this.#store = store;
    return { store, table };
  }
}
