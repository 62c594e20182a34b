// A connection to a MySQL or MariaDB server, on which the login is done. It runs statements, streams the rows of large results, and receives the binlog: one of
// these at a time.
import type { Duplex } from "node:stream";
import { LittleEndianReader } from "../binlog/little-endian-reader.ts";
import { ConnectionLost, ServerError } from "./errors.ts";
import { commandPacket, PacketCutter } from "./packets.ts";

/** The values of a row as texts that the server has printed. Null is NULL. */
export type TextRow = readonly (Buffer | null)[];

export interface ResultColumn {
  readonly name: string;
  /** The table from which the column comes. Empty for an expression. */
  readonly table: string;
  /** One of `columnTypes`. */
  readonly type: number;
}

/** When packets that take this much memory have arrived and were not taken yet, the connection stops reading, so that the server has to wait. */
const waitingBytesMax = 512 * 1024;
/**
 * Roughly how much memory a waiting packet takes in addition to its bytes. This matters because there may be many small packets: each row of a table is one.
 */
const packetBytes = 500;
const queryCommand = 3;
const errorMark = 0xff;
const endMark = 0xfe;
const fileMark = 0xfb;

export class ServerConnection {
  readonly #socket: Duplex;
  readonly #cutter = new PacketCutter();
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #wake: (() => void) | null = null;
  /** How many bytes have arrived on this connection since it was made. */
  receivedBytes = 0;
  #failure: Error | null = null;
  /** Whether the server is still answering the last command. The next one has to wait. */
  #isBusy = false;

  constructor(socket: Duplex) {
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("error", (error) => this.#fail(error));
    socket.on("close", () => this.#fail(new Error("the server has closed the connection")));
    socket.resume();
  }

  #onData(chunk: Buffer): void {
    this.receivedBytes += chunk.length;
    const packets = this.#cutter.push(chunk);
    if (packets.length === 0) return;
    for (const packet of packets) {
      this.#waiting.push(packet);
      this.#waitingBytes += packet.length + packetBytes;
    }
    if (this.#waitingBytes > waitingBytesMax) this.#socket.pause();
    this.#wake?.();
  }

  #fail(cause: Error): void {
    this.#failure ??= new ConnectionLost(`the connection to the database is lost: ${cause.message}`, { cause });
    this.#wake?.();
  }

  /** Returns the packets that have arrived, and waits if there are none. Rejects if the connection ends. */
  async #packets(): Promise<Buffer[]> {
    while (this.#waiting.length === 0) {
      if (this.#failure !== null) throw this.#failure;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = null;
    }
    const packets = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (this.#socket.isPaused()) this.#socket.resume();
    return packets;
  }

  #send(command: number, data: Buffer): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#isBusy) throw new Error("a command is sent before the response to the last one was read");
    this.#isBusy = true;
    this.#socket.write(commandPacket(command, data));
  }

  /** Runs a statement with a small result, and returns all its rows. */
  async query(sql: string): Promise<(string | null)[][]> {
    const rows: (string | null)[][] = [];
    for await (const batch of this.rows(sql))
      for (const row of batch) rows.push(row.map((value) => value?.toString("utf8") ?? null));
    return rows;
  }

  /** Runs a statement, and streams the rows of its result. `onColumn` is called for each column before the first rows. */
  async *rows(sql: string, onColumn?: (column: ResultColumn) => void): AsyncGenerator<TextRow[]> {
    this.#send(queryCommand, Buffer.from(sql));
    /** How many descriptions of columns the server still has to send before the rows. Null until it begins to answer; -1 while rows come. */
    let columnsLeft: number | null = null;
    let columnCount = 0;
    for (;;) {
      const batch: TextRow[] = [];
      for (const packet of await this.#packets()) {
        const first = packet[0]!;
        if (first === errorMark) {
          this.#isBusy = false;
          throw ServerError.of(packet);
        }
        if (columnsLeft === null) {
          if (first === fileMark) throw new Error("the server asks for a file, which it never gets");
          if (first === 0) {
            this.#isBusy = false;
            return;
          }
          columnCount = new LittleEndianReader(packet).varint();
          columnsLeft = columnCount;
        } else if (first === endMark && packet.length < 9) {
          // The server sends an end packet twice: after the descriptions of the columns, and after the rows.
          if (columnsLeft === 0) columnsLeft = -1;
          else {
            this.#isBusy = false;
            if (batch.length > 0) yield batch;
            return;
          }
        } else if (columnsLeft > 0) {
          columnsLeft--;
          onColumn?.(readColumn(packet));
        } else batch.push(readRow(packet, columnCount));
      }
      if (batch.length > 0) yield batch;
    }
  }

  /** Sends a command that the server answers with OK. */
  async command(command: number, data: Buffer): Promise<void> {
    this.#send(command, data);
    const [answer] = await this.#packets();
    this.#isBusy = false;
    if (answer![0] === errorMark) throw ServerError.of(answer!);
  }

  /** Sends a command that asks for the binlog, and streams its events. Ends when the server says that there are no more. */
  async *events(command: number, data: Buffer): AsyncGenerator<Buffer[]> {
    this.#send(command, data);
    for (;;) {
      const events: Buffer[] = [];
      for (const packet of await this.#packets()) {
        const isEnd = packet[0] === endMark && packet.length < 9;
        if (packet[0] === errorMark || isEnd) {
          if (events.length > 0) yield events;
          if (isEnd) return;
          throw ServerError.of(packet);
        }
        events.push(packet.subarray(1));
      }
      yield events;
    }
  }

  /** Closes the connection. A call that is still running fails with an error that contains `reason`. */
  close(reason = "it was closed"): void {
    this.#fail(new Error(reason));
    this.#socket.destroy();
  }
}

function readColumn(packet: Buffer): ResultColumn {
  const reader = new LittleEndianReader(packet);
  // The catalog, the database, the table's alias and name, the column's alias and name.
  const texts = Array.from({ length: 6 }, () => reader.utf8(reader.varint()));
  // MariaDB may send more after these, so the type is found from the end.
  return { name: texts[4]!, table: texts[3]!, type: packet.at(-6)! };
}

const nullMark = 0xfb;

function readRow(packet: Buffer, columnCount: number): TextRow {
  const reader = new LittleEndianReader(packet);
  const row: (Buffer | null)[] = new Array(columnCount);
  for (let index = 0; index < columnCount; index++) {
    if (packet[reader.position] === nullMark) {
      reader.position++;
      row[index] = null;
    } else row[index] = reader.view(reader.varint());
  }
  return row;
}
