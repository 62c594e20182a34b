// Watches the source topics of one run of a persistent query for gaps that its Streams application cannot see: those
// of a topic that was created again, and those in partitions for which its group has no offsets.
import type { Admin, PartitionOffset, PositionGap, TopicPartitionInput } from "@blumfeld/client";
import { sleep, uuidZero } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { InputLedger, type NoticeStore } from "@blumfeld/service/notices";
import type { Context } from "../base/server-settings.ts";
import { hasCode } from "../users/user-cluster.ts";

const lookEveryMs = 60_000;
/** A query that stops waits at most this long for its group's last offsets. */
const lastLookMsMax = 2000;

export interface QueryInputsOptions {
  readonly context: Context;
  readonly store: NoticeStore;
  readonly folder: string;
  /** Acts as the query's owner. */
  readonly admin: () => Promise<Admin>;
  readonly groupId: string;
  readonly topics: readonly string[];
  /** Where an imported query begins. */
  readonly startOffsets: readonly PartitionOffset[] | undefined;
}

const nameOf = ({ partition, topic }: TopicPartitionInput): string => topicPartitionKey(topic, partition);

export class QueryInputs {
  readonly #options: QueryInputsOptions;
  readonly #ledger: InputLedger;
  /** The topics' ids and numbers of partitions when they were last compared with the marks. */
  #compared = "";

  constructor(options: QueryInputsOptions) {
    const { context, folder, store } = options;
    this.#options = options;
    this.#ledger = new InputLedger(store.boardOf(folder), store.marksOf(folder), () => context.clock.monotonicMs());
  }

  /** For the application's `lostInputHandler`. */
  readonly onGap = (gap: PositionGap): Promise<void> => this.#ledger.onGap(gap);

  /** Raises the notices for what has happened to the topics, unless they are those of the last call. */
  async compare(): Promise<void> {
    const { startOffsets = [], topics } = this.#options;
    const admin = await this.#options.admin();
    const described = await admin.describeTopics(topics);
    const shape = described.map(({ id, partitions }) => `${id} ${partitions.length}`).join();
    if (shape === this.#compared) return;
    const places = described.flatMap(({ error, id, name: topic, partitions }) => {
      if (error !== null) throw error;
      const common = { topic, topicId: id === uuidZero ? "" : id, partitionCount: partitions.length };
      return partitions.map(({ partition }) => ({ ...common, partition }));
    });
    const firsts = await admin.listOffsets(
      places.map(({ partition, topic }) => ({ topic, partition, spec: "earliest" })),
    );
    const firstOf = new Map(firsts.map((first) => [nameOf(first), first.offset]));
    const offsetOf = new Map([...startOffsets, ...(await this.#committed())].map((one) => [nameOf(one), one.offset]));
    await this.#ledger.open(
      places.map((place) => ({
        ...place,
        firstOffset: firstOf.get(nameOf(place))!,
        offset: offsetOf.get(nameOf(place)) ?? null,
      })),
    );
    this.#compared = shape;
  }

  /** Notes how far the query is, from time to time and when the signal aborts. Does not reject. */
  async follow(signal: AbortSignal): Promise<void> {
    const { context, groupId } = this.#options;
    while (!signal.aborted) {
      await sleep(context.timers, lookEveryMs, signal);
      const isLast = signal.aborted;
      try {
        if (!isLast) await this.compare();
        const committed = await this.#committed(isLast ? lastLookMsMax : undefined);
        this.#ledger.advance(
          committed.map((place) => ({ ...place, recordsEnd: null, position: null })),
          isLast,
        );
      } catch (err) {
        context.logger.info({ groupId, err }, "how far a query has read its topics is not known at the moment");
      }
    }
  }

  async #committed(timeoutMs?: number): Promise<PartitionOffset[]> {
    const { admin, groupId } = this.#options;
    try {
      const offsets = await (await admin()).listGroupOffsets(groupId, null, { timeoutMs });
      return offsets.filter(({ error, offset }) => error === null && offset >= 0);
    } catch (error) {
      if (hasCode(error, "GROUP_ID_NOT_FOUND")) return [];
      throw error;
    }
  }
}
