// Sends bytes of files on one socket, without reading them into memory. The system sends them from its page cache until the socket is full. Node.js does not
// report when there is room again after that, but it does so for an ordinary write. So the next few bytes are sent by such a write. All connections take turns
// (FileTurns), so that a large response does not hold up the event loop. Bytes that are not in the page cache are first brought there by the thread pool.
import type { Socket } from "node:net";
import type { FileBytes } from "@blumfeld/core/base";
import { probeBytes, probeQuickMs, ReadPace, systemDeviceBlocks } from "../process/read-pace.ts";
import { systemClock } from "../process/system-clock.ts";
import { systemTimers } from "../process/system-timers.ts";
import { privateHandleOf } from "./private-handle.ts";
import { type SystemSend, systemSend } from "./system-send.ts";
import {
  corkedBytesMin,
  filePieceBytes,
  fileSendMsMax,
  fileTurnBytesMax,
  fileTurnMsMax,
  wakeBytes,
  wakeBytesMax,
} from "./tcp-limits.ts";

/**
 * The senders of all connections that have something to send now. In each turn of the event loop they send up to `fileTurnBytesMax`, in rotation. The turn
 * ends sooner if it takes longer than `fileTurnMsMax`: sockets that are nearly full take few bytes, but as much time as others.
 */
export class FileTurns {
  private readPace: ReadPace | null = null;
  private scratchMemory: Buffer | null = null;
  private waiting: FileSender[] = [];
  private isScheduled = false;

  /** Made when the first file is sent, because `systemDeviceBlocks` looks into /proc, and a client never sends a file. */
  get pace(): ReadPace {
    this.readPace ??= new ReadPace(systemTimers, systemDeviceBlocks());
    return this.readPace;
  }

  /**
   * To bring bytes of a file into the page cache, the thread pool reads them into this memory. Nobody uses the content,
   * so all reads share it. A client never needs it.
   */
  get scratch(): Buffer {
    this.scratchMemory ??= Buffer.allocUnsafeSlow(filePieceBytes);
    return this.scratchMemory;
  }

  join(sender: FileSender): void {
    this.waiting.push(sender);
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled || this.waiting.length === 0) return;
    this.isScheduled = true;
    setImmediate(this.run);
  }

  private readonly run = (): void => {
    const endMs = systemClock.monotonicMs() + fileTurnMsMax;
    let left = fileTurnBytesMax;
    // A sender that joins meanwhile, as for the next partition of the same response, also sends in this turn.
    const senders = this.waiting;
    let at = 0;
    do left -= senders[at++]!.sendSome(left);
    while (at < senders.length && left > 0 && systemClock.monotonicMs() < endMs);
    // This turn's time or bytes are used up. In the next turn, the senders that could not send anything come first, and those that have sent something come
    // last.
    this.waiting = senders.slice(at);
    this.isScheduled = false;
    this.schedule();
  };
}

export interface FileSenderOwner {
  /** Called when the socket has taken `bytes` more bytes of the file. */
  onFileProgress(bytes: number): void;
  /** Called when the socket has taken all bytes of the file. The sender can then send the next file. */
  onFileSent(): void;
  /** Called when bytes of the file cannot be read. The peer still expects them, so the connection must end. */
  onFileFailed(error: Error): void;
}

export class FileSender {
  private readonly socket: Socket;
  private readonly turns: FileTurns;
  private readonly owner: FileSenderOwner;
  private file: FileBytes | null = null;
  private at = 0;
  private startedMs = 0;
  /** The position up to which the file is known to be in the page cache. Sending the bytes before it does not wait for the device. */
  private cachedTo = 0;
  /**
   * How many bytes of a file are read into memory and written to the socket when sendfile finds the socket full. Doubles each time this happens, until sendfile
   * can send something again.
   */
  private writeBytes = wakeBytes;
  /** Null if the socket is not corked for this file. Kept to remove the cork, because `systemSend()` returns null once a file system has refused sendfile. */
  private corkedBy: SystemSend | null = null;

  constructor(socket: Socket, turns: FileTurns, owner: FileSenderOwner) {
    this.socket = socket;
    this.turns = turns;
    this.owner = owner;
  }

  /** Starts to send a part of a file. Nothing else may be written to the socket until `onFileSent` is called. */
  send(file: FileBytes): void {
    this.file = file;
    this.at = 0;
    this.startedMs = systemClock.monotonicMs();
    this.cachedTo = file.isCached ? file.length : 0;
    this.writeBytes = wakeBytes;
    this.corkedBy = file.length >= corkedBytesMin ? systemSend() : null;
    this.setCork(true);
    this.turns.join(this);
  }

  private setCork(isCorked: boolean): void {
    if (this.corkedBy === null) return;
    const socket = descriptorOf(this.socket);
    if (socket >= 0) this.corkedBy.setCork(socket, isCorked);
  }

  /** The connection has ended: sends nothing more. */
  stop(): void {
    this.file = null;
  }

  /** Sends up to `bytesMax` bytes now. Returns how many bytes were sent. */
  sendSome(bytesMax: number): number {
    const { file } = this;
    if (file === null) return 0;
    let left = bytesMax;
    while (left > 0) {
      const count = this.sendPiece(file, left);
      // Nothing more can be sent now, because the socket is full or the thread pool is still reading. The sender continues as soon as it can.
      if (count === 0) return bytesMax - left;
      left -= count;
      this.at += count;
      this.owner.onFileProgress(count);
      // The call of `onFileProgress` may have ended the connection. Then there is nothing more to send.
      if (this.file !== file) return bytesMax - left;
      if (this.at === file.length) {
        this.finish();
        return bytesMax - left;
      }
    }
    this.turns.join(this);
    return bytesMax;
  }

  /** Returns how many bytes the system has sent, or 0 if the sender must wait. */
  private sendPiece(file: FileBytes, bytesMax: number): number {
    const send = systemSend();
    const socket = descriptorOf(this.socket);
    if (send === null || socket < 0 || file.descriptor < 0) return this.write(file, wakeBytesMax);
    const { pace } = this.turns;
    const isCached = this.at < this.cachedTo;
    const startMs = isCached ? 0 : systemClock.monotonicMs();
    if (!isCached && !pace.mayTry(startMs)) return this.bringIntoCache(file);
    const end = isCached ? this.cachedTo : Math.min(file.length, this.at + probeBytes);
    const count = send.file(socket, file.descriptor, file.position + this.at, Math.min(end - this.at, bytesMax));
    if (count === 0) {
      const bytes = this.writeBytes;
      this.writeBytes = Math.min(2 * bytes, wakeBytesMax);
      return this.write(file, bytes);
    }
    this.writeBytes = wakeBytes;
    // If these bytes were sent quickly, they came from the page cache. The bytes after them are then in the page cache too, because the system reads ahead.
    if (!isCached && pace.note(startMs, systemClock.monotonicMs(), probeQuickMs))
      this.cachedTo = Math.min(file.length, this.at + count + filePieceBytes);
    return count;
  }

  private finish(): void {
    this.setCork(false);
    this.file = null;
    this.owner.onFileSent();
  }

  /**
   * Reads the next bytes of the file into memory and writes them to the socket in the ordinary way. Used on systems whose sendfile cannot be used, and when the
   * socket is full: Node.js tells when the socket has taken these bytes, and then the sending continues.
   */
  private write(file: FileBytes, bytesMax: number): 0 {
    const bytes = Buffer.allocUnsafe(Math.min(bytesMax, file.length - this.at));
    try {
      file.read(bytes, this.at);
    } catch (error) {
      this.fail(error as Error);
      return 0;
    }
    this.socket.write(bytes, (error) => {
      // After a write error nothing is left to do here: the socket ends the connection itself.
      if (this.file !== file || error) return;
      this.at += bytes.length;
      this.owner.onFileProgress(bytes.length);
      if (this.at === file.length) this.finish();
      else if (systemClock.monotonicMs() - this.startedMs <= fileSendMsMax) this.turns.join(this);
      else this.fail(new Error(`the peer received only ${this.at} of ${file.length} bytes in ${fileSendMsMax} ms`));
    });
    return 0;
  }

  private bringIntoCache(file: FileBytes): 0 {
    const { scratch } = this.turns;
    const length = Math.min(scratch.length, file.length - this.at);
    file.readAsync(scratch.subarray(0, length), this.at).then(
      () => {
        if (this.file !== file) return;
        this.cachedTo = this.at + length;
        this.turns.join(this);
      },
      (error: Error) => {
        if (this.file === file) this.fail(error);
      },
    );
    return 0;
  }

  private fail(error: Error): void {
    this.file = null;
    this.owner.onFileFailed(error);
  }
}

/**
 * The socket's file descriptor. -1 if `sendfile` cannot be used: the socket is closed, its bytes must be encrypted, or this version of Node.js does not reveal
 * the descriptor.
 */
export function descriptorOf(socket: Socket): number {
  const { encrypted } = socket as { encrypted?: boolean };
  return encrypted === true ? -1 : (privateHandleOf<{ fd: number }>(socket)?.fd ?? -1);
}
