// With ksql.query.push.v2.enabled, the push queries of one user on the new records of one source share a consumer.
import { onAbort } from "@blumfeld/core/base";
import type { Source } from "../../catalog/source.ts";
import type { SourceRecord } from "../../plan/index.ts";
import { RowQueue } from "./row-queue.ts";
import { type decoderOf, followTopic, resolveStartOffsets, type TopicRead } from "./topic-records.ts";

type Decode = ReturnType<typeof decoderOf>;

/** One consumer, and the queues of the push queries that share it. */
interface Feed {
  readonly source: Source;
  readonly userName: string | null;
  readonly isolationLevel: string | undefined;
  readonly stop: AbortController;
  /** Each reader, with the offset from which it wants each partition. */
  readonly readers: Map<RowQueue<SourceRecord>, ReadonlyMap<number, number>>;
}

/** The consumer waits for nobody, so a client that is further behind loses its query. */
const behindMax = 20_000;

export class SharedFeeds {
  readonly #feeds = new Set<Feed>();

  /**
   * Returns the source's records from now on, until the reading's signal aborts. The first query starts the consumer,
   * and the last one to leave stops it.
   */
  async join(source: Source, reading: TopicRead, decode: Decode): Promise<AsyncIterable<readonly SourceRecord[]>> {
    const { signal, user } = reading;
    const starts = await resolveStartOffsets(reading);
    signal.throwIfAborted();
    const isolationLevel = reading.options?.isolationLevel;
    const runningFeed = [...this.#feeds].find(
      (each) => each.source === source && each.userName === user.name && each.isolationLevel === isolationLevel,
    );
    const positions = new Map(starts.map(({ offset, partition }) => [partition, offset]));
    const feed = runningFeed ?? {
      source,
      userName: user.name,
      isolationLevel,
      stop: new AbortController(),
      readers: new Map(),
    };
    const queue = new RowQueue<SourceRecord>({ countMax: behindMax });
    feed.readers.set(queue, positions);
    onAbort(signal, () => {
      queue.fail(signal.reason);
      feed.readers.delete(queue);
      if (feed.readers.size > 0) return;
      this.#feeds.delete(feed);
      feed.stop.abort();
    });
    if (runningFeed === undefined)
      void this.#run(feed, followTopic({ ...reading, signal: feed.stop.signal }, starts), decode);
    return queue;
  }

  /** Decodes each record once, and adds it to the queue of every query that had begun before it was written. */
  async #run(feed: Feed, batches: ReturnType<typeof followTopic>, decode: Decode): Promise<void> {
    this.#feeds.add(feed);
    try {
      for await (const messages of batches)
        for (const record of await decode(messages))
          for (const [queue, starts] of feed.readers)
            if (record.offset >= (starts.get(record.partition) ?? 0)) queue.add(record);
    } catch (error) {
      this.#feeds.delete(feed);
      for (const queue of feed.readers.keys()) queue.fail(error);
    }
  }
}
