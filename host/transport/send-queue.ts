// The unsent bytes of a connection, in a queue whose entries are called runs. A run is either a part of a file, or all bytes in memory that were queued between
// two such parts. The socket gets one run at a time. The chunks must not change until `sent` is called.
import type { Socket } from "node:net";
import type { FileBytes, SentBytes } from "@blumfeld/core/base";
import { writeChunks } from "./chunk-writer.ts";
import { descriptorOf, FileSender, type FileSenderOwner, type FileTurns } from "./file-sender.ts";
import { systemSend } from "./system-send.ts";
import { aheadBytesMax } from "./tcp-limits.ts";

export interface SendQueueOwner {
  readonly socket: Socket;
  /** Called when bytes have left the queue. `memoryBytes`: how many of them were in memory; the others were in files. */
  onSent(memoryBytes: number, error: Error | null | undefined): void;
  /** Called when a queued file cannot be read any further. The connection must then end. */
  onFileFailed(error: Error): void;
}

interface Run {
  readonly content: Uint8Array[] | FileBytes;
  readonly bytes: number;
  readonly callbacks: (() => void)[];
}

export class SendQueue implements FileSenderOwner {
  /** The number of bytes that are queued or being sent. */
  bytes = 0;
  /** The unsent bytes that are in memory, not in files. */
  memoryBytes = 0;
  private readonly turns: FileTurns;
  private readonly owner: SendQueueOwner;
  /** The entries of the queue that are sent before `chunks`. Each is a list of chunks or a part of a file. */
  private runs: Run[] = [];
  private chunks: Uint8Array[] = [];
  /**
   * The last of `chunks`, which may still grow: responses that are written in one turn of the event loop often lie next to each other in memory, and are then
   * sent as one chunk. `lastMemory` is the memory that the chunk is in, and `lastEnd` the position in that memory where it ends now.
   */
  private last: Uint8Array | null = null;
  private lastMemory: ArrayBufferLike | null = null;
  private lastEnd = 0;
  private chunksBytes = 0;
  private callbacks: (() => void)[] = [];
  private isSending = false;
  private inFlightBytes = 0;
  private inFlightCallbacks: (() => void)[] = [];
  private readonly onWrite: (error?: Error | null) => void;
  private files: FileSender | null = null;
  private wasHigh = false;
  private readonly highWaterBytes: number;

  constructor(highWaterBytes: number, turns: FileTurns, owner: SendQueueOwner) {
    this.highWaterBytes = highWaterBytes;
    this.turns = turns;
    this.owner = owner;
    this.onWrite = (error) => this.onWriteDone(error);
  }

  /** Adds the chunks to the queue. Returns how many bytes of them are in memory. Chunks that are sent directly from files do not count. */
  add(chunks: readonly SentBytes[], sent: (() => void) | undefined): number {
    let bytes = 0;
    for (const chunk of chunks) {
      if (chunk.length === 0) continue;
      if (!(chunk instanceof Uint8Array)) {
        this.addFile(chunk);
        continue;
      }
      bytes += chunk.length;
      this.chunksBytes += chunk.length;
      this.addChunk(chunk);
    }
    this.memoryBytes += bytes;
    this.bytes += bytes;
    if (this.bytes > this.highWaterBytes) this.wasHigh = true;
    if (sent !== undefined) this.lastCallbacks().push(sent);
    return bytes;
  }

  private addFile(file: FileBytes): void {
    this.endLast();
    if (this.chunks.length > 0 || this.callbacks.length > 0)
      this.runs.push({ content: this.chunks, bytes: this.chunksBytes, callbacks: this.callbacks });
    this.chunks = [];
    this.chunksBytes = 0;
    this.callbacks = [];
    this.runs.push({ content: file, bytes: file.length, callbacks: [] });
    this.bytes += file.length;
  }

  /** The list of callbacks that are called when the last queued byte has been sent. */
  private lastCallbacks(): (() => void)[] {
    return this.chunks.length > 0 || this.runs.length === 0
      ? this.callbacks
      : this.runs[this.runs.length - 1]!.callbacks;
  }

  private addChunk(chunk: Uint8Array): void {
    const memory = chunk.buffer;
    const start = chunk.byteOffset;
    if (memory !== this.lastMemory || start !== this.lastEnd) {
      this.endLast();
      this.chunks.push(chunk);
      this.last = chunk;
      this.lastMemory = memory;
    }
    this.lastEnd = start + chunk.length;
  }

  /** Replaces the last of `chunks` by a longer one, if further bytes were added that lie directly after it in memory. */
  private endLast(): void {
    const { last } = this;
    if (last === null) return;
    const length = this.lastEnd - last.byteOffset;
    if (length > last.length) this.chunks[this.chunks.length - 1] = Buffer.from(last.buffer, last.byteOffset, length);
    this.last = null;
    this.lastMemory = null;
  }

  /** Whether the queue has had more than `highWaterBytes` bytes since the last call. */
  takeWasHigh(): boolean {
    const wasHigh = this.wasHigh;
    this.wasHigh = false;
    return wasHigh;
  }

  /** Starts to send the next entry of the queue, unless one is being sent. An entry is a list of chunks or a part of a file. */
  flush(): void {
    if (this.isSending) return;
    this.endLast();
    const run = this.runs.shift();
    if (run !== undefined) {
      this.begin(run.bytes, run.callbacks);
      if (!Array.isArray(run.content)) this.sendFile(run.content);
      else if (!this.sendAhead(run)) this.write(run.content);
      return;
    }
    const { callbacks, chunks } = this;
    if (callbacks.length > 0) this.callbacks = [];
    if (chunks.length === 0) {
      // Only empty chunks were queued, so there is nothing to write. Their callbacks are called at once.
      this.callBack(callbacks);
      return;
    }
    this.chunks = [];
    this.begin(this.chunksBytes, callbacks.length > 0 ? callbacks : noCallbacks);
    this.chunksBytes = 0;
    this.write(chunks);
  }

  private begin(bytes: number, callbacks: (() => void)[]): void {
    this.isSending = true;
    this.inFlightBytes = bytes;
    this.inFlightCallbacks = callbacks;
  }

  /** Sends a few small chunks together with the file that follows them in the queue. Returns false, and sends nothing, if that is not possible. */
  private sendAhead({ bytes, callbacks, content }: Run): boolean {
    // If these chunks have callbacks, they are sent in the ordinary way. Here the callbacks would have to be called in the middle of sending, and may
    // themselves queue more.
    if (bytes > aheadBytesMax || callbacks.length > 0) return false;
    const socket = descriptorOf(this.owner.socket);
    const send = socket < 0 ? null : (systemSend()?.ahead ?? null);
    if (send === null) return false;
    const chunks = content as Uint8Array[];
    const joined = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    const count = send(socket, joined);
    if (count < bytes) this.owner.socket.write(joined.subarray(count), this.onWrite);
    else this.onWriteDone();
    return true;
  }

  private write(chunks: Uint8Array[]): void {
    writeChunks(this.owner.socket, chunks.length > 0 ? chunks : [noBytes], this.onWrite);
  }

  private onWriteDone(error?: Error | null): void {
    // The connection has ended while the socket was writing. `drop` has already emptied the queue and set `bytes` and `memoryBytes` to 0, so nothing is left to
    // subtract.
    if (!this.isSending) return;
    const bytes = this.inFlightBytes;
    this.bytes -= bytes;
    this.memoryBytes -= bytes;
    this.endRun();
    this.owner.onSent(bytes, error);
  }

  private endRun(): void {
    this.isSending = false;
    const callbacks = this.inFlightCallbacks;
    this.inFlightCallbacks = noCallbacks;
    this.callBack(callbacks);
  }

  private sendFile(file: FileBytes): void {
    this.files ??= new FileSender(this.owner.socket, this.turns, this);
    this.files.send(file);
  }

  onFileProgress(bytes: number): void {
    this.bytes -= bytes;
    if (this.bytes > 0) this.owner.onSent(0, null);
  }

  onFileSent(): void {
    this.endRun();
    this.owner.onSent(0, null);
  }

  onFileFailed(error: Error): void {
    this.owner.onFileFailed(error);
  }

  private callBack(callbacks: (() => void)[]): void {
    for (const callback of callbacks) callback();
  }

  /**
   * Call this when the connection has ended. Empties the queue and calls the callbacks. Returns how many bytes of the queued chunks were in memory. Chunks that
   * are sent directly from files do not count.
   */
  drop(): number {
    const { memoryBytes, runs } = this;
    this.files?.stop();
    this.bytes = 0;
    this.memoryBytes = 0;
    this.isSending = false;
    this.chunksBytes = 0;
    this.chunks = [];
    this.runs = [];
    this.last = null;
    this.lastMemory = null;
    const inFlight = this.inFlightCallbacks;
    const queued = this.callbacks;
    this.inFlightCallbacks = noCallbacks;
    this.callbacks = [];
    this.callBack(inFlight);
    for (const run of runs) this.callBack(run.callbacks);
    this.callBack(queued);
    return memoryBytes;
  }
}

const noBytes = Buffer.alloc(0);
const noCallbacks: (() => void)[] = [];
