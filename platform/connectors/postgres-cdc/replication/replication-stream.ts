// Reads the changes from a replication slot: starts the stream, hands over its messages in order, and tells the server up to where it may remove its
// write-ahead log.

import type { Socket } from "node:net";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { Client, Connection } from "pg";
import { decodeMessage, type Message, timeUsOf } from "./pgoutput.ts";

/** Called for each message. If it returns a promise, the next message waits for that. The bytes are valid only during the call. */
export type OnMessage = (bytes: Buffer, start: number, lsn: bigint) => Promise<void> | null;

/** Functions of the driver's connection that this file uses, and that the driver's types leave out. */
export interface RawConnection extends Connection {
  query(text: string): void;
  sendCopyFromChunk(chunk: Buffer): void;
}

const xLogData = "w".charCodeAt(0);
const keepalive = "k".charCodeAt(0);
/** How many bytes stand before the message itself: one byte for the kind, and three numbers of eight bytes each. */
const headerLength = 25;
const idleCheckMs = 10;

export class ReplicationStream {
  /** Whether the connector confirms positions only minutes after it has stored them. */
  confirmsLate = false;
  /** Called in order with the messages, when the server says that it has sent all commits before this LSN. */
  onKeepalive: (lsn: bigint) => void = () => {};
  readonly #client: Client;
  readonly #onMessage: OnMessage;
  readonly #ended: Promise<void>;
  #end: (error?: unknown) => void = () => {};
  /** Messages that have arrived while an earlier one is still being handled. The socket is paused then, so there are few. */
  #waiting: Buffer[] = [];
  #isBusy = false;
  #isStopped = false;
  /** The LSN up to which everything has been received. `#doneLsn` is the one up to which the server may remove its write-ahead log. */
  #receivedLsn = 0n;
  #doneLsn = 0n;

  constructor(client: Client, onMessage: OnMessage) {
    this.#client = client;
    this.#onMessage = onMessage;
    this.#ended = new Promise((resolve, reject) => {
      this.#end = (error) => (error === undefined ? resolve() : reject(error));
    });
  }

  /** The LSN up to which the server has sent all committed transactions. */
  get receivedLsn(): bigint {
    return this.#receivedLsn;
  }

  /** Whether all messages that have arrived are handled. */
  get isIdle(): boolean {
    return !this.#isBusy && this.#waiting.length === 0;
  }

  /** How many bytes the server has sent on this connection. */
  get receivedBytes(): number {
    return (this.#connection.stream as Socket).bytesRead;
  }

  /** Decodes the messages that wait for the present one to be handled. They are still handed over in their turn. */
  *upcoming(): Generator<Message> {
    for (const chunk of this.#waiting) if (chunk[0] === xLogData) yield decodeMessage(chunk, headerLength);
  }

  /** Ends the stream with an error. `run` rejects with it. */
  fail(error: unknown): void {
    this.#fail(error);
  }

  /** Runs the command START_REPLICATION. Resolves when the stream ends or was stopped; rejects if the server refuses or the connection is lost. */
  run(command: string): Promise<void> {
    this.#client.query({
      submit: (connection: Connection) => void (connection as RawConnection).query(command),
      handleCopyData: ({ chunk }: { readonly chunk: Buffer }) => this.#receive(chunk),
      handleError: (error: unknown) => this.#end(error),
      handleCommandComplete: () => {},
      handleReadyForQuery: () => this.#end(new Error("Connection terminated: the server has ended the replication")),
      // biome-ignore lint/suspicious/noExplicitAny: the driver's types do not have such queries.
    } as any);
    return this.#ended;
  }

  /** Runs `work` while the stream is paused between two messages. */
  async alone(work: () => Promise<void>): Promise<void> {
    // A stream that has stopped or failed never becomes idle, so waiting for that would not end.
    while (!this.isIdle && !this.#isStopped) await sleep(systemTimers, idleCheckMs);
    if (this.#isStopped) return;
    this.#isBusy = true;
    this.#socket.pause();
    try {
      await work();
    } finally {
      this.#resume();
    }
  }

  /** Ends the reading. The connection stays open for `confirm`. */
  stop(): void {
    this.#isStopped = true;
    this.#waiting = [];
    this.#socket.pause();
    this.#end();
  }

  /** Tells the server that the connector has done everything before this LSN, so that the server may remove this part of its write-ahead log. */
  confirm(lsn: bigint): void {
    if (lsn > this.#doneLsn) this.#doneLsn = lsn;
    this.sendStatus(false);
  }

  /** Tells the server that the connector is alive. With `wantsAnswer`, the server answers with the position at which its write-ahead log ends now. */
  sendStatus(wantsAnswer: boolean, doneLsn = this.#doneLsn): void {
    const status = Buffer.alloc(34);
    status.write("r", 0);
    // biome-ignore lint/complexity/useMathMinMax: Math.max takes no bigint.
    status.writeBigInt64BE(this.#receivedLsn > this.#doneLsn ? this.#receivedLsn : this.#doneLsn, 1);
    status.writeBigInt64BE(doneLsn, 9);
    status.writeBigInt64BE(doneLsn, 17);
    status.writeBigInt64BE(BigInt(Date.now()) * 1000n - timeUsOf(0n), 25);
    status.writeUInt8(wantsAnswer ? 1 : 0, 33);
    this.#connection.sendCopyFromChunk(status);
  }

  get #connection(): RawConnection {
    return (this.#client as unknown as { readonly connection: RawConnection }).connection;
  }

  get #socket(): { pause(): void; resume(): void } {
    return this.#connection.stream;
  }

  #receive(chunk: Buffer): void {
    if (this.#isStopped) return;
    if (this.#isBusy) this.#waiting.push(Buffer.from(chunk));
    else this.#handle(chunk);
  }

  #handle(chunk: Buffer): void {
    let pending: Promise<void> | null;
    try {
      pending = this.#take(chunk);
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (pending === null) return;
    this.#isBusy = true;
    this.#socket.pause();
    pending.then(
      () => this.#resume(),
      (error: unknown) => this.#fail(error),
    );
  }

  #resume(): void {
    this.#isBusy = false;
    while (this.#waiting.length > 0 && !this.#isBusy && !this.#isStopped) this.#handle(this.#waiting.shift()!);
    if (!this.#isBusy && !this.#isStopped) this.#socket.resume();
  }

  #fail(error: unknown): void {
    this.#isStopped = true;
    this.#end(error);
  }

  #take(chunk: Buffer): Promise<void> | null {
    const kind = chunk[0];
    if (kind === xLogData) {
      const lsn = chunk.readBigInt64BE(1);
      if (lsn > this.#receivedLsn) this.#receivedLsn = lsn;
      return this.#onMessage(chunk, headerLength, lsn);
    }
    if (kind === keepalive) {
      const lsn = chunk.readBigInt64BE(1);
      if (lsn > this.#receivedLsn) this.#receivedLsn = lsn;
      this.onKeepalive(lsn);
      // A server that shuts down waits until all that it has sent is confirmed. Without such a position, received is enough.
      if (chunk[17] === 1) this.sendStatus(false, this.confirmsLate ? 0n : this.#doneLsn);
    }
    return null;
  }
}
