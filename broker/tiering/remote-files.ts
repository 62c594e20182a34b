// The files of segments in remote storage, read through caches in memory. Indexes and records have separate caches, so that a long read of records does not
// evict the indexes that every read needs.
import { type Clock, type Counter, mebibyte } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import {
  type RemoteFileSuffix,
  type RemoteNeed,
  type RemoteSearch,
  type RemoteSegment,
  type RemoteStorage,
  RemoteStorageError,
  rebuiltIndex,
  remoteKey,
  remotePieceBytes,
  remoteRangeBytesMax,
  thinnedIndex,
} from "@blumfeld/core/tiering";
import { RemoteCache, RemoteReadQueue } from "./remote-cache.ts";
import { RemoteRecords } from "./remote-records.ts";

/**
 * How many bytes of indexes are cached. The setting remote.log.index.file.cache.total.size.bytes can lower this limit but not raise it: it is meant for files
 * on disk, as in Kafka's brokers, and this cache is in memory.
 */
export const remoteIndexBytesMax = 64 * mebibyte;
/** The largest index file or producer snapshot that is read from remote storage. */
export const remoteIndexFileBytesMax = 256 * mebibyte;
/** A larger offset index is thinned, so that those of 100 full segments fit into the cache. */
const wholeIndexBytesMax = 256 * 1024;
export const thinnedIntervalBytes = 32 * 1024;

export interface RemoteFilesParts {
  readonly storage: RemoteStorage;
  readonly settings: BrokerSettings;
  readonly clock: Clock;
  readonly fetchedBytes: Counter;
  /** Resolves when remote.log.manager.fetch.max.bytes.per.second allows another read. */
  readonly pace: (bytes: number, signal: AbortSignal) => Promise<void>;
  /** This signal aborts when the broker stops. */
  readonly closing: AbortSignal;
}

export class RemoteFiles {
  readonly queue: RemoteReadQueue;
  readonly records: RemoteRecords;
  readonly indexes: RemoteCache;
  private readonly parts: RemoteFilesParts;

  constructor(parts: RemoteFilesParts) {
    const { clock, settings } = parts;
    this.parts = parts;
    this.queue = new RemoteReadQueue({
      countMax: () => settings.get("remote.log.reader.threads"),
      waitingMax: () => settings.get("remote.log.reader.max.pending.tasks"),
    });
    const retryMs = (): number => settings.get("remote.log.manager.task.retry.backoff.ms");
    this.records = new RemoteRecords({
      queue: this.queue,
      clock,
      retryMs,
      download: (...range) => this.download(...range),
    });
    this.indexes = new RemoteCache(this.queue, clock, {
      retryMs,
      bytesMax: () => Math.min(remoteIndexBytesMax, settings.get("remote.log.index.file.cache.total.size.bytes")),
    });
  }

  /** `isAwaited`: whether a fetch needs the records, and will tell `records` when it has passed them. */
  peek(need: RemoteNeed, isAwaited = true): Buffer | "failed" | null {
    const { piece, segment, suffix } = need;
    return suffix === ".log" ? this.records.peek(segment, piece, isAwaited) : this.indexes.peek(keyOf(need));
  }

  load(need: RemoteNeed, isAwaited = true): Promise<Buffer> {
    const { piece, segment, suffix } = need;
    if (suffix === ".log") return this.records.load(segment, piece, isAwaited);
    return this.indexes.load(keyOf(need), () => this.readIndex(segment, suffix));
  }

  /**
   * Runs a search in remote segments. If the search needs a file, reads it from the cache or from remote storage. Rejects with RemoteStorageError if a file
   * cannot be read.
   */
  async run<Found>(search: RemoteSearch<Found>): Promise<Found> {
    for (let step = search.next(); ;) {
      if (step.done === true) return step.value;
      const ready = this.peek(step.value, false);
      step = search.next(Buffer.isBuffer(ready) ? ready : await this.load(step.value, false));
    }
  }

  /**
   * Runs a search in remote segments, but reads only files that are in the cache. Returns the result, or the first file that the cache does not have; "failed"
   * if that file could not be read recently.
   */
  runNow<Found>(search: RemoteSearch<Found>): { readonly found: Found } | { readonly missing: RemoteNeed | "failed" } {
    for (let step = search.next(); ;) {
      if (step.done === true) return { found: step.value };
      const ready = this.peek(step.value);
      if (ready === "failed") return { missing: "failed" };
      if (ready === null) return { missing: step.value };
      step = search.next(ready);
    }
  }

  private async download(segment: RemoteSegment, position: number, length: number): Promise<Buffer> {
    const { closing, fetchedBytes, pace, storage } = this.parts;
    const key = remoteKey(segment, ".log");
    const target = Buffer.allocUnsafeSlow(length);
    await pace(target.length, closing);
    const count = await storage.read(key, target, position);
    fetchedBytes.add(count);
    return count === target.length ? target : target.subarray(0, count);
  }

  /** The records are all that is needed to search a segment, so a lost index only makes the search slower. */
  private async readIndex(segment: RemoteSegment, suffix: RemoteFileSuffix): Promise<Buffer> {
    try {
      const index = await this.parts.storage.readWhole(remoteKey(segment, suffix), remoteIndexFileBytesMax);
      return suffix === ".index" && index.length > wholeIndexBytesMax
        ? thinnedIndex(index, thinnedIntervalBytes)
        : index;
    } catch (error) {
      if (!(error instanceof RemoteStorageError && error.isMissing)) throw error;
      if (suffix === ".timeindex") return Buffer.alloc(0);
      if (suffix === ".index") return this.rebuildIndex(segment);
      throw error;
    }
  }

  /** Reads past the cache and its queue, because this read already holds a turn there. */
  private async rebuildIndex(segment: RemoteSegment): Promise<Buffer> {
    const search = rebuiltIndex(segment);
    let start = Number.NEGATIVE_INFINITY;
    let bytes: Buffer = Buffer.alloc(0);
    for (let step = search.next(); ;) {
      if (step.done === true) return step.value;
      const position = step.value.piece * remotePieceBytes;
      if (position >= start + remoteRangeBytesMax) {
        start = position;
        bytes = await this.download(segment, start, Math.min(remoteRangeBytesMax, segment.sizeBytes - start));
      }
      step = search.next(bytes.subarray(position - start, position - start + remotePieceBytes));
    }
  }
}

function keyOf({ segment, suffix }: RemoteNeed): string {
  return `${segment.id}${suffix}`;
}
