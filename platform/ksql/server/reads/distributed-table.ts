// A table for one pull query, wherever its partitions are. A partition that no server has fails the query.

import { assert, sleep } from "@blumfeld/core/base";
import { HttpFailure } from "@blumfeld/host/http";
import { HttpError, type User } from "@blumfeld/service";
import type { QueryRequest } from "../../api/index.ts";
import { errorText } from "../../base/errors.ts";
import type { Source } from "../../catalog/source.ts";
import { type Format, usesRegistry } from "../../formats/index.ts";
import type { KeyRange, LookUp, QueryRun, StoredEntry, TableStore } from "../../plan/index.ts";
import { unavailable } from "../base/failures.ts";
import type { ServerParts } from "../queries/parts.ts";
import type { QueryInstance, QueryRunner } from "../queries/query-runner.ts";
import type { Peers } from "./peers.ts";
import { type Page, type PartitionRead, peerCodecOf, readPartition, type SentPage } from "./table-partitions.ts";

/** How long a read waits for a query that starts, or for a partition that moves. */
const movedMsMax = 10_000;
const retryMs = 100;
const everyKey: KeyRange = { from: null, to: null };

/** For each query, the server that has last answered for each partition. */
const lastHolders = new WeakMap<QueryRunner, Map<number, string>>();

export interface DistributedTableOptions {
  readonly parts: ServerParts;
  readonly peers: Peers;
  readonly runner: QueryRunner;
  readonly queryId: string;
  readonly source: Source;
  readonly user: User;
  readonly run: QueryRun;
  readonly request: QueryRequest;
}

export class DistributedTable implements TableStore {
  readonly #options: DistributedTableOptions;
  #lastPeerProblem = "";

  constructor(options: DistributedTableOptions) {
    this.#options = options;
  }

  /**
   * Looks a key up in the partition of its hash. If the source's producers have chosen the partitions and the key is
   * not there, all others are searched too.
   */
  async find(lookUp: LookUp): Promise<readonly StoredEntry[]> {
    const { application, table } = this.#running() ?? (await this.#started());
    assert(table !== null, "the query of a table has a store");
    // Hashing the key means serializing it as for the source's topic, which would register a schema in the user's
    // subject. So all partitions are searched instead (-1 excludes none).
    if (!table.isPartitionedByHash && usesRegistry(this.#keyFormat().name))
      return this.#findInOtherPartitions(-1, lookUp);
    const { partition } = await application.queryMetadataForKey(table.store, lookUp.key);
    const found = await this.#findInPartition(partition, lookUp);
    return found.length > 0 || table.isPartitionedByHash ? found : this.#findInOtherPartitions(partition, lookUp);
  }

  /** The format of the keys in the query's stores. */
  #keyFormat(): Format {
    const { inputs, sources } = this.#options.runner.query;
    return inputs.sources.get(sources[0]!)!.formats.key;
  }

  /** Looks a key up in all partitions but this one. With -1, none is left out. */
  async #findInOtherPartitions(partition: number, lookUp: LookUp): Promise<readonly StoredEntry[]> {
    const others = (await this.#partitions()).filter((each) => each !== partition);
    return (await Promise.all(others.map((each) => this.#findInPartition(each, lookUp)))).flat();
  }

  async *all(range: KeyRange): AsyncIterable<readonly StoredEntry[]> {
    for (const partition of await this.#partitions()) {
      let after: string | null = null;
      do {
        const page: Page = await this.#readPage({ partition, lookUp: null, range, after, lagMax: null });
        yield page.entries;
        after = page.next;
        // A scan of a local store never waits, and would hold up all other work.
        await new Promise(setImmediate);
      } while (after !== null);
    }
  }

  async #partitions(): Promise<number[]> {
    const { application, table } = this.#running() ?? (await this.#started());
    assert(table !== null, "the query of a table has a store");
    const partitionCount = await application.query(table.store).partitionCount();
    return Array.from({ length: partitionCount }, (_, partition) => partition);
  }

  /** Returns all rows of a key in one partition. The windows of a key may fill several pages. */
  async #findInPartition(partition: number, lookUp: LookUp): Promise<readonly StoredEntry[]> {
    const read = { partition, lookUp, range: everyKey, after: null, lagMax: null };
    let { entries, next } = await this.#readPage(read);
    while (next !== null) {
      const page = await this.#readPage({ ...read, after: next });
      entries = [...entries, ...page.entries];
      next = page.next;
    }
    return entries;
  }

  /**
   * Reads a page from the partition's active store or, if the settings allow it, from a standby. Waits for a while if
   * no server has either.
   */
  async #readPage(read: PartitionRead): Promise<Page> {
    const { parts, request, run, source } = this.#options;
    const { settings } = request;
    const beganMs = parts.context.clock.monotonicMs();
    for (let attempt = read; ;) {
      const instance = this.#running() ?? (await this.#started());
      const page = (await readPartition(instance, source, run, attempt)) ?? (await this.#readFromPeers(attempt));
      if (page !== null) return page;
      if (attempt === read && settings.get("ksql.query.pull.enable.standby.reads")) {
        const lagMax = settings.get("ksql.query.pull.max.allowed.offset.lag") ?? Number.MAX_SAFE_INTEGER;
        attempt = { ...read, lagMax };
        continue;
      }
      const problem = `No server has partition ${read.partition} of ${source.name} now${this.#lastPeerProblem}`;
      await this.#pauseBeforeRetry(beganMs, `${problem}. Try again when its query runs.`);
      attempt = read;
    }
  }

  /**
   * Returns this server's instance of the table's query, or null while it has none. Its application knows the store's
   * keys and partitions, also if it has none of them.
   */
  #running(): QueryInstance | null {
    const { runner } = this.#options;
    // After CREATE OR REPLACE, the instance that is running may still be that of the old definition, and is not used.
    return runner.running?.query === runner.query ? runner.running : null;
  }

  /** Waits for an instance that is starting. */
  async #started(): Promise<QueryInstance> {
    const { parts, queryId, runner, source } = this.#options;
    const problem = `The query ${queryId} of ${source.name} does not run now. EXPLAIN ${queryId} shows why.`;
    const beganMs = parts.context.clock.monotonicMs();
    for (;;) {
      if (runner.isDown) throw unavailable(problem);
      const instance = this.#running();
      if (instance !== null) return instance;
      await this.#pauseBeforeRetry(beganMs, problem);
    }
  }

  /** Rejects with status 503 and the text of `problem` if the attempts have taken `movedMsMax`. */
  async #pauseBeforeRetry(beganMs: number, problem: string): Promise<void> {
    const { clock, timers } = this.#options.parts.context;
    if (clock.monotonicMs() >= beganMs + movedMsMax) throw unavailable(problem);
    const { signal } = this.#options.request;
    await sleep(timers, retryMs, signal);
    signal.throwIfAborted();
  }

  /**
   * Tries the server that last had the partition, and then all others. Null: none has it. A read
   * with `lagMax` may be served by a standby, so its server is not remembered as the partition's holder.
   */
  async #readFromPeers(read: PartitionRead): Promise<Page | null> {
    const { peers, runner } = this.#options;
    const holders = lastHolders.get(runner) ?? new Map<number, string>();
    lastHolders.set(runner, holders);
    const lastHolder = holders.get(read.partition);
    const lastHoldersPage = lastHolder === undefined ? null : await this.#readFromPeer(lastHolder, read);
    if (lastHoldersPage !== null) return lastHoldersPage;
    holders.delete(read.partition);
    // All other servers are asked at once, and the first page that arrives wins, so a server that hangs causes no
    // delay. If all have responded without a page, the result is null.
    return new Promise((resolve, reject) => {
      const asked = peers.others
        .filter((url) => url !== lastHolder)
        .map(async (url) => {
          const page = await this.#readFromPeer(url, read);
          if (page === null) return;
          if (read.lagMax === null) holders.set(read.partition, url);
          resolve(page);
        });
      Promise.all(asked).then(() => resolve(null), reject);
    });
  }

  /** Asks another server for a page. Returns null if it does not have the partition, or is unavailable. */
  async #readFromPeer(url: string, read: PartitionRead): Promise<Page | null> {
    const { peers, queryId, request, source, user } = this.#options;
    const wire = peerCodecOf(source);
    const body = { queryId, columnCount: source.columns.length, read: wire.encodeRead(read) };
    try {
      const { page } = await peers.call<{ page: SentPage | null }>(url, "rows", user, body, request.signal);
      return page && wire.decodePage(page);
    } catch (error) {
      if (!(error instanceof HttpFailure || (error instanceof HttpError && error.status === 503))) throw error;
      this.#lastPeerProblem = ` (${url}: ${errorText(error)})`;
      return null;
    }
  }
}
