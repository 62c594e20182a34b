// Writes and deletes the chains of one job. Its record changes in one transaction with the last chunks, so a copy of
// the topics that has only whole transactions always has a whole state.
import { createHash } from "node:crypto";
import { assert, type Clock, type Logger, mebibyte, type Random, sideBySide, type Timers } from "@blumfeld/core/base";
import type { ChunkFiles } from "./chunk-files.ts";
import { type Chain, type Change, chunkName, type GroupRecords, type JobRecord, type Milestone } from "./records.ts";

/** Other jobs get their turn between the transactions of a large checkpoint. */
const transactionBytesMax = 4 * mebibyte;
const transactionChunksMax = 1000;
/** A chain is replaced when its changes outweigh its base by this much. That bounds what a takeover reads. */
const slackBytes = mebibyte;
const slackChunks = 1000;
/** Files outlast their retention by about one of this many parts of it. */
const milestonesPerRetention = 8;
const numberDigits = 10;

export interface ChainParts {
  readonly files: ChunkFiles;
  readonly random: Random;
  readonly timers: Timers;
  readonly logger: Logger;
  /** How many replaced chains stay in a folder or bucket, because a standby or a backup may name them. */
  readonly replacedChainsMax: number;
  /** They also stay for this long. */
  readonly retentionMs: number;
  readonly clock: Clock;
  readonly isRehearsal: () => boolean;
}

export const isOutgrown = ({ baseBytes, baseCount, bytes, count }: Chain): boolean =>
  bytes > 2 * baseBytes + slackBytes || count > 2 * baseCount + slackChunks;

export class JobChains {
  readonly #parts: ChainParts;
  readonly #records: GroupRecords;
  readonly #id: string;

  constructor(parts: ChainParts, records: GroupRecords, id: string) {
    this.#parts = parts;
    this.#records = records;
    this.#id = id;
  }

  newChain(place: string | null): Chain {
    const { topicId } = this.#records;
    const number = (this.#records.get("job", this.#id)?.chain?.number ?? 0) + 1;
    const digits = String(number).padStart(numberDigits, "0");
    return {
      id: `${this.#idPrefix}${digits}-${this.#parts.random.bytes(8).toString("hex")}`,
      number,
      place,
      topicId,
      count: 0,
      bytes: 0,
      baseCount: 0,
      baseBytes: 0,
    };
  }

  /** Appends to `start`, and makes the result the job's chain, together with the `others`. */
  async append(
    facts: Pick<JobRecord, "name" | "cacheId">,
    start: Chain,
    chunks: Iterable<Buffer>,
    others: readonly Change[],
  ): Promise<void> {
    const before: JobRecord = this.#records.get("job", this.#id) ?? { ...facts, chain: null, unused: [] };
    assert(start.count === 0 || start.id === before.chain?.id, "only the job's current chain is continued");
    const waiting: Change[] = [];
    const { files, timers } = this.#parts;
    let chain = start;
    // If the process ends after this, the next one knows which chunks to delete.
    const recordUnfinished = () => this.#write({ ...before, unused: [...before.unused, chain] }, waiting.splice(0));
    async function* named(id: string): AsyncGenerator<{ name: string; chunk: Buffer }> {
      let recordedBytes = start.bytes;
      for (const chunk of chunks) {
        if (chain.bytes - recordedBytes >= transactionBytesMax) {
          await recordUnfinished();
          recordedBytes = chain.bytes;
        }
        yield { name: chunkName(id, chain, chain.count), chunk };
        chain = { ...chain, count: chain.count + 1, bytes: chain.bytes + chunk.length };
        await new Promise<void>((resolve) => void timers.nextTurn(resolve));
      }
    }
    const { place } = start;
    if (place === null)
      for await (const { chunk, name } of named(this.#id)) waiting.push({ kind: "chunk", name, value: chunk });
    else
      await sideBySide(named(this.#id), ({ chunk, name }) => files.write(place, name, chunk), {
        bytesOf: ({ chunk }) => chunk.length,
      });
    if (start.count > 0) return this.#write({ ...before, ...facts, chain }, [...waiting, ...others]);
    const whole = { ...chain, baseCount: chain.count, baseBytes: chain.bytes };
    const record = { ...facts, chain: whole, unused: chainsOf(before), milestones: this.#milestones(before, whole) };
    await this.#write(record, [...waiting, ...others]);
    await this.#deleteReplaced(record, whole);
  }

  /** Deletes all that the cluster has of the job. After the first transaction, no gateway resumes it. */
  async remove(): Promise<void> {
    const before = this.#records.get("job", this.#id);
    if (before === undefined) return;
    const record = { ...before, chain: null, unused: chainsOf(before) };
    await this.#write(record, [{ kind: "definition", name: this.#id, value: null }]);
    for (const chain of record.unused) await this.#deleteFromTopic(chain);
    for (const place of this.#ownPlaces(record)) {
      await this.#deleteFiles(place, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
      await this.#outside(() => this.#parts.files.removeFolders(place, this.#id));
    }
    await this.#write(null, []);
  }

  /** Tells this cluster's files from those that its original or a copy writes into the same place. */
  get #idPrefix(): string {
    return `${createHash("sha256").update(this.#records.topicId).digest("hex").slice(0, 12)}-`;
  }

  /** No moment within the retention needs a chain before the first of the result. */
  #milestones({ milestones = [] }: JobRecord, { number }: Chain): Milestone[] {
    const { clock, retentionMs } = this.#parts;
    const nowMs = Math.floor(clock.wallMs());
    const last = milestones.at(-1);
    const isDue = last === undefined || nowMs - last.completedMs >= retentionMs / milestonesPerRetention;
    const all = isDue ? [...milestones, { number, completedMs: nowMs }] : milestones;
    const first = all.findLastIndex(({ completedMs }) => nowMs - completedMs >= retentionMs);
    return all.slice(Math.max(0, first));
  }

  async #deleteReplaced(record: JobRecord, current: Chain): Promise<void> {
    const firstKept = Math.min(current.number - this.#parts.replacedChainsMax, record.milestones![0]!.number);
    assert(firstKept <= current.number, "the files of the current chain stay");
    assert(!record.unused.some(({ id }) => id === current.id), "the current chain is not among the unused ones");
    // The checkpoint waits for this, so a backlog is spread over several chains.
    const countMax = slackChunks + 2 * (record.unused.at(-1)?.count ?? 0);
    for (const place of this.#ownPlaces(record)) await this.#deleteFiles(place, firstKept, countMax);
    for (const chain of record.unused) await this.#deleteFromTopic(chain);
    // One chain for each place is enough to find the files there.
    const inFiles = record.unused.filter(({ place }) => place !== null);
    const unused = [...new Map(inFiles.map((chain) => [chain.place, chain])).values()];
    if (unused.length < record.unused.length) await this.#write({ ...record, unused }, []);
  }

  #ownPlaces(record: JobRecord): Set<string> {
    const own = chainsOf(record).filter(({ topicId }) => topicId === this.#records.topicId);
    return new Set(own.flatMap(({ place }) => place ?? []));
  }

  /** Goes by a listing, because no record names the files that were written just before a crash. */
  #deleteFiles(place: string, firstKept: number, countMax: number): Promise<void> {
    const { files } = this.#parts;
    const prefix = `${this.#id}/shared/${this.#idPrefix}`;
    async function* outdated(): AsyncGenerator<string> {
      let count = 0;
      for await (const name of files.list(place, prefix)) {
        if (Number.parseInt(name.slice(prefix.length), 10) >= firstKept || count++ === countMax) return;
        yield name;
      }
    }
    return this.#outside(async () => {
      await sideBySide(outdated(), (name) => files.remove(place, name));
    });
  }

  async #deleteFromTopic(chain: Chain): Promise<void> {
    assert(chain.id !== this.#records.get("job", this.#id)?.chain?.id, "the chunks of the stored chain stay");
    if (chain.place !== null) return;
    const names = Array.from({ length: chain.count }, (_, index) => chunkName(this.#id, chain, index));
    while (names.length > 0)
      await this.#records.write(
        names.splice(0, transactionChunksMax).map((name) => ({ kind: "chunk", name, value: null })),
      );
  }

  async #outside(remove: () => Promise<void>): Promise<void> {
    if (this.#parts.isRehearsal()) return;
    await remove().catch((err: unknown) =>
      this.#parts.logger.warn({ id: this.#id, err }, "files of a job's old checkpoints could not be deleted, and stay"),
    );
  }

  #write(record: JobRecord | null, others: readonly Change[]): Promise<void> {
    return this.#records.write([...others, { kind: "job", name: this.#id, value: record }]);
  }
}

const chainsOf = ({ chain, unused }: JobRecord): readonly Chain[] => (chain === null ? unused : [...unused, chain]);
