// Holds the events of one transaction until it is known whether the transaction was committed. Events beyond the memory
// bound go to a temporary file. The file is unlinked at once, so that a killed worker leaves nothing behind.

import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mebibyte } from "@blumfeld/core/base";
import { type BinlogEvent, decodeAgain } from "../binlog/events.ts";
import { TableMaps } from "../binlog/table-map.ts";

/** An event, with the positions in the binlog file at which it begins and ends. */
export interface PlacedEvent {
  readonly event: BinlogEvent;
  readonly start: number;
  readonly end: number;
}

/** The memory that all held transactions of a connector share. */
export interface HeldMemory {
  bytes: number;
  /** `binlog.buffer.size`: how many events of one transaction stay in memory at most. 0: no bound but the bytes. */
  readonly eventsMax: number;
}

const memoryBytesMax = 8 * mebibyte;
/** A transaction writes no smaller blocks than this because of the memory that others take. */
const blockBytesMin = 64 * 1024;
/** The file is written and read in blocks of this size, or of one event if that is larger. */
const blockBytes = 256 * 1024;
/** Roughly the memory that a decoded event takes beside its bytes. */
const decodedBytes = 400;
/** In the file, each event follows its start and end (two doubles) and its length. */
const prefixBytes = 20;

export class HeldEvents {
  /** How many events were added. */
  count = 0;
  readonly #memory: HeldMemory;
  #events: PlacedEvent[] = [];
  #bytes = 0;
  #file: FileHandle | null = null;
  readonly #blockLengths: number[] = [];
  /** All blocks are written from this buffer. New buffers would pile up, since holding events rarely triggers a GC. */
  #block = Buffer.alloc(0);

  constructor(memory: HeldMemory) {
    this.#memory = memory;
  }

  /** Returns a promise if events are being written to the file. The next call has to wait for it. */
  add(placed: PlacedEvent): Promise<void> | null {
    const memory = this.#memory;
    const bytes = (placed.event.raw?.length ?? 0) + decodedBytes;
    this.count++;
    this.#events.push(placed);
    this.#bytes += bytes;
    memory.bytes += bytes;
    const isFull =
      (memory.bytes > memoryBytesMax && this.#bytes > blockBytesMin) ||
      (this.#file !== null && this.#bytes > blockBytes);
    return isFull || this.#events.length === memory.eventsMax ? this.#write() : null;
  }

  /** All events, or null if some are in the file. */
  get inMemory(): readonly PlacedEvent[] | null {
    return this.#file === null ? this.#events : null;
  }

  /** All events in their order, a block at a time. */
  async *blocks(): AsyncGenerator<readonly PlacedEvent[]> {
    const tables = new TableMaps();
    let position = 0;
    for (const length of this.#blockLengths) {
      const block = Buffer.allocUnsafe(length);
      const { bytesRead } = await this.#file!.read(block, 0, length, position);
      if (bytesRead !== length) throw new Error(`the temporary file of a large transaction in ${tmpdir()} is cut off`);
      position += length;
      const events: PlacedEvent[] = [];
      for (let at = 0; at < length;) {
        const next = at + prefixBytes + block.readUInt32LE(at + 16);
        const event = decodeAgain(block.subarray(at + prefixBytes, next), tables);
        events.push({ event, start: block.readDoubleLE(at), end: block.readDoubleLE(at + 8) });
        at = next;
      }
      yield events;
    }
    yield this.#events;
  }

  /** Frees the memory and the file. Returns a promise if there is a file. */
  close(): Promise<void> | null {
    this.#release();
    const file = this.#file;
    this.#file = null;
    return file?.close() ?? null;
  }

  #release(): void {
    this.#memory.bytes -= this.#bytes;
    this.#bytes = 0;
    this.#events = [];
  }

  async #write(): Promise<void> {
    const events = this.#events;
    this.#release();
    let at = 0;
    for (const { end, event, start } of events) {
      const length = prefixBytes + event.raw!.length;
      if (at + length > this.#block.length) {
        if (at > 0) await this.#append(this.#block.subarray(0, at));
        if (length > this.#block.length) this.#block = Buffer.allocUnsafe(Math.max(length, blockBytes));
        at = 0;
      }
      this.#block.writeDoubleLE(start, at);
      this.#block.writeDoubleLE(end, at + 8);
      this.#block.writeUInt32LE(event.raw!.length, at + 16);
      at += prefixBytes + event.raw!.copy(this.#block, at + prefixBytes);
    }
    await this.#append(this.#block.subarray(0, at));
  }

  async #append(block: Buffer): Promise<void> {
    try {
      if (this.#file === null) {
        const path = join(tmpdir(), `blumfeld-transaction-${randomUUID()}`);
        this.#file = await open(path, "ax+", 0o600);
        await unlink(path);
      }
      await this.#file.appendFile(block);
    } catch (error) {
      throw new Error(
        `a large transaction cannot be kept in ${tmpdir()} until its commit: ${(error as Error).message}; make room there, or start the worker with another folder in TMPDIR`,
        { cause: error },
      );
    }
    this.#blockLengths.push(block.length);
  }
}
