// Where the connector is in the binlog, and the source offset for this place. The fields of an offset are Debezium's:
//
//   file, pos   the end of the last transaction that was read whole
//   gtids       the transactions up to there, if the server gives them ids
//   event       how many events of the next transaction are done
//   row         how many rows of the event after them are done
import type { Position } from "@blumfeld/connect";
import { type GtidSet, parseGtids } from "./gtid-set.ts";
import { originField } from "./log-origin.ts";

export interface LogStart {
  readonly file: string;
  readonly position: number;
  /** The GTIDs of all transactions before this place. Null if the server gives transactions no ids. */
  readonly gtids: string | null;
  readonly eventsDone: number;
  readonly rowsDone: number;
  /** The history to which the place belongs, as `originText` writes it. */
  readonly origin?: string;
}

export function readOffset(offset: Position): LogStart {
  const { event = 0, file, gtids = null, pos, row = 0 } = offset;
  const numbers = [pos, event, row].map(Number);
  if (typeof file !== "string" || numbers.some((number) => !Number.isSafeInteger(number) || number < 0))
    throw new Error(
      `the stored offset ${JSON.stringify(offset, (_, value: unknown) => (typeof value === "bigint" ? String(value) : value))} does not belong to this connector; delete the connector's offsets to start over`,
    );
  const known = typeof gtids === "string" && gtids !== "" ? gtids : null;
  return { file, position: numbers[0]!, gtids: known, eventsDone: numbers[1]!, rowsDone: numbers[2]! };
}

export class LogPosition {
  /** The binlog file that the server is sending. */
  file: string;
  /** The GTID of the transaction that is being read; null if there is none. */
  gtid: string | null = null;
  serverId = 0;
  /** As `originText` writes it. */
  origin: string | undefined;
  readonly #gtids: GtidSet | null;
  #restartFile: string;
  #restartPosition: number;
  /** `#gtids` as text. Each stored offset contains this text. It can be long in MySQL, so it is made only when it changes: at the end of a transaction. */
  #gtidsText: string | null;
  #eventsDone: number;
  #hasMoved = false;

  constructor(start: LogStart, isMariadb: boolean) {
    this.file = start.file;
    this.origin = start.origin;
    this.#restartFile = start.file;
    this.#restartPosition = start.position;
    this.#gtids = start.gtids === null ? null : parseGtids(start.gtids, isMariadb);
    this.#gtidsText = start.gtids;
    this.#eventsDone = 0;
  }

  /** Whether a transaction has ended since the connector last connected to the server. */
  get hasMoved(): boolean {
    return this.#hasMoved;
  }

  get eventsDone(): number {
    return this.#eventsDone;
  }

  /** Call this at the event with which a transaction begins, before `endEvent` for the same event. */
  beginTransaction(): void {
    this.#eventsDone = 0;
  }

  endEvent(): void {
    this.#eventsDone++;
  }

  /** Call this when a transaction has ended. `position`: the end of its last event. */
  endTransaction(position: number): void {
    this.#restartFile = this.file;
    this.#restartPosition = position;
    this.#eventsDone = 0;
    this.#hasMoved = true;
    if (this.gtid !== null && this.#gtids !== null) {
      this.#gtids.add(this.gtid);
      this.#gtidsText = this.#gtids.toString();
    }
    this.gtid = null;
  }

  /**
   * Call this when the connector continues in another binlog file. This is the server's next file or, if the connector has moved to another server, the file in
   * which that server has the same transactions.
   */
  moveTo(file: string, position: number): void {
    this.file = file;
    this.#restartFile = file;
    this.#restartPosition = position;
  }

  /**
   * The source offset for the current position in the binlog. `rowsDone`: how many rows of the current event need not be read again after a restart at this
   * offset.
   */
  offset(seconds: number, rowsDone = 0): Position {
    const offset: Record<string, string | number> = {
      ts_sec: seconds,
      file: this.#restartFile,
      pos: this.#restartPosition,
      ...(this.#gtidsText === null ? {} : { gtids: this.#gtidsText }),
      ...(rowsDone === 0 ? {} : { row: rowsDone }),
      ...(this.serverId === 0 ? {} : { server_id: this.serverId }),
      ...(this.#eventsDone === 0 ? {} : { event: this.#eventsDone }),
    };
    if (this.origin !== undefined) offset[originField] = this.origin;
    return offset;
  }
}

/** Whether the place `recorded` in the binlog is at `offset` or before it. */
export function isAtOrBefore(recorded: LogStart, offset: LogStart, isMariadb: boolean): boolean {
  if (recorded.gtids !== null && offset.gtids !== null) {
    const old = parseGtids(recorded.gtids, isMariadb);
    const current = parseGtids(offset.gtids, isMariadb);
    if (!current.includes(old)) return false;
    if (!old.includes(current)) return true;
    return compareWithin(recorded, offset) <= 0;
  }
  const files = compareFiles(recorded.file, offset.file);
  if (files !== 0) return files < 0;
  return (recorded.position - offset.position || compareWithin(recorded, offset)) <= 0;
}

function compareWithin(one: LogStart, other: LogStart): number {
  return one.eventsDone - other.eventsDone || one.rowsDone - other.rowsDone;
}

/** Compares binlog files by the number at the end of their names. As text, `bin.1000000` would come before `bin.999999`. */
export function compareFiles(one: string, other: string): number {
  const numberOf = (file: string): number => Number(/\d+$/.exec(file)?.[0] ?? 0);
  return numberOf(one) - numberOf(other);
}
