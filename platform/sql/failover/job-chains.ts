// Writes and deletes the chains of one job. Its record changes in one transaction with the last chunks, so a copy of
// the topics that has only whole transactions always has a whole state.
import { type Logger, mebibyte, type Random, type Timers } from "@blumfeld/core/base";
import type { ChunkFiles } from "./chunk-files.ts";
import { type Chain, type Change, chunkName, type GroupRecords, type JobRecord } from "./records.ts";

/** Other jobs get their turn between the transactions of a large checkpoint. */
const transactionBytesMax = 4 * mebibyte;
const transactionChunksMax = 1000;
/** A chain is replaced when its changes outweigh its base by this much. That bounds what a takeover reads. */
const slackBytes = mebibyte;
const slackChunks = 1000;

export interface ChainParts {
  readonly files: ChunkFiles;
  readonly random: Random;
  readonly timers: Timers;
  readonly logger: Logger;
  /** How many replaced chains stay in a folder or bucket, because a standby or a backup may name them. */
  readonly replacedChainsMax: number;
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
    return {
      id: this.#parts.random.bytes(8).toString("hex"),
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
    const before = this.#records.get("job", this.#id) ?? { ...facts, chain: null, unused: [] };
    const waiting: Change[] = [];
    let chain = start;
    let recordedBytes = start.bytes;
    for (const chunk of chunks) {
      if (chain.bytes - recordedBytes >= transactionBytesMax) {
        // If the process ends here, the next one knows which chunks to delete.
        await this.#write({ ...before, unused: [...before.unused, chain] }, waiting.splice(0));
        recordedBytes = chain.bytes;
      }
      const name = chunkName(this.#id, chain, chain.count);
      if (chain.place === null) waiting.push({ kind: "chunk", name, value: chunk });
      else await this.#parts.files.write(chain.place, name, chunk);
      chain = { ...chain, count: chain.count + 1, bytes: chain.bytes + chunk.length };
      await new Promise<void>((resolve) => void this.#parts.timers.nextTurn(resolve));
    }
    if (start.count > 0) return this.#write({ ...before, ...facts, chain }, [...waiting, ...others]);
    const whole = { ...chain, baseCount: chain.count, baseBytes: chain.bytes };
    const record = { ...facts, chain: whole, unused: chainsOf(before) };
    await this.#write(record, [...waiting, ...others]);
    await this.#deleteUnused(record, this.#parts.replacedChainsMax);
  }

  /** Deletes all that the cluster has of the job. After the first transaction, no gateway resumes it. */
  async remove(): Promise<void> {
    const before = this.#records.get("job", this.#id);
    if (before === undefined) return;
    const record = { ...before, chain: null, unused: chainsOf(before) };
    await this.#write(record, [{ kind: "definition", name: this.#id, value: null }]);
    await this.#deleteUnused(record, 0);
    for (const { place, topicId } of record.unused)
      if (place !== null && topicId === this.#records.topicId)
        await this.#outside(() => this.#parts.files.removeFolders(place, this.#id));
    await this.#write(null, []);
  }

  async #deleteUnused(record: JobRecord, keptCount: number): Promise<void> {
    const inFiles = record.unused.filter(({ place }) => place !== null);
    const unused = inFiles.slice(Math.max(0, inFiles.length - keptCount));
    const deleted = record.unused.filter((chain) => !unused.includes(chain));
    for (const chain of deleted) await this.#delete(chain);
    if (deleted.length > 0) await this.#write({ ...record, unused }, []);
  }

  async #delete(chain: Chain): Promise<void> {
    const { count, place } = chain;
    // The original of a copied cluster, or its backup, may still need the files.
    if (place !== null && chain.topicId !== this.#records.topicId) return;
    const names = Array.from({ length: count }, (_, index) => chunkName(this.#id, chain, index));
    if (place !== null)
      return this.#outside(async () => {
        for (const name of names) await this.#parts.files.remove(place, name);
      });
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
