// Reads the QUERY event, which has the text of a statement: BEGIN, COMMIT, and every change of a table's definition.

import { eventTypes } from "./event-types.ts";
import type { LittleEndianReader } from "./little-endian-reader.ts";
import { inflate } from "./mariadb-compression.ts";

export interface QueryEvent {
  readonly kind: "query";
  readonly threadId: number;
  /** The database that the session was using (`USE`) when it ran the statement. */
  readonly database: string;
  /** The text of the statement, in the character set of `session.clientCollation`. */
  readonly sql: Buffer;
  readonly session: StatementSession;
}

/**
 * The settings of the session that ran the statement, as far as they change what the statement means. Collations are given by their numbers. Null: the event
 * does not say it.
 */
export interface StatementSession {
  readonly sqlMode: bigint;
  readonly clientCollation: number | null;
  readonly serverCollation: number | null;
  readonly databaseCollation: number | null;
  /** `explicit_defaults_for_timestamp`: whether a TIMESTAMP column that says neither NULL nor NOT NULL may be null. */
  readonly explicitTimestamps: boolean | null;
  /** The session's switches, a bit for each. */
  readonly options?: number;
  /**
   * Whether the event only says that an ALTER TABLE has begun or has failed. With `binlog_alter_two_phase`, MariaDB logs
   * the statement when it begins, and again when it ends.
   */
  readonly isWithoutEffect?: boolean;
}

export function readQueryEvent(reader: LittleEndianReader, type: number): QueryEvent {
  const threadId = reader.uint32();
  reader.take(4);
  const databaseBytes = reader.uint8();
  reader.take(2);
  const sessionBytes = reader.uint16();
  // The event of LOAD DATA also says where its file is.
  if (type === eventTypes.executeLoadQuery) reader.take(13);
  const session = readSession(reader, sessionBytes + reader.position);
  const database = reader.utf8(databaseBytes);
  reader.take(1);
  const rest = reader.restBytes();
  const isCompressed = type === eventTypes.mariadbCompressedQuery;
  return { kind: "query", threadId, database, session, sql: isCompressed ? inflate(rest) : rest };
}

const optionsCode = 0;
const sqlModeCode = 1;
const charsetCode = 4;
const databaseCharsetCode = 8;
const explicitTimestampsCode = 16;
const alterPhaseCode = 130;
const alterBegunOrFailed = 2 | 8;
const collationsCode = 131;
/** How many bytes to skip for the session variables that are not needed here. Texts have no fixed size, and begin with their length. */
const sizes = new Map([
  [3, 4],
  [7, 2],
  [9, 8],
  [10, 4],
  [13, 3],
  [128, 3],
  [129, 8],
]);
const textWithZeroCode = 2;
const textCodes = new Set([5, 6]);

function readSession(reader: LittleEndianReader, end: number): StatementSession {
  let sqlMode = 0n;
  let clientCollation: number | null = null;
  let serverCollation: number | null = null;
  let databaseCollation: number | null = null;
  let explicitTimestamps: boolean | null = null;
  let options = 0;
  let isWithoutEffect = false;
  while (reader.position < end) {
    const code = reader.uint8();
    const size = sizes.get(code);
    if (code === sqlModeCode) sqlMode = reader.uint64();
    else if (code === charsetCode) {
      clientCollation = reader.uint16();
      reader.take(2);
      serverCollation = reader.uint16();
    } else if (code === databaseCharsetCode) databaseCollation = reader.uint16();
    else if (code === explicitTimestampsCode) explicitTimestamps = reader.uint8() === 1;
    else if (code === optionsCode) options = reader.uint32();
    else if (code === alterPhaseCode) {
      isWithoutEffect = (reader.uint8() & alterBegunOrFailed) !== 0;
      break;
    } else if (code === collationsCode) reader.take(reader.uint8() * 4);
    else if (size !== undefined) reader.take(size);
    else if (code === textWithZeroCode) reader.take(reader.uint8() + 1);
    else if (textCodes.has(code)) reader.take(reader.uint8());
    else if (code === 11) {
      reader.take(reader.uint8());
      reader.take(reader.uint8());
    } else if (code === 12) {
      const count = reader.uint8();
      // The count 254 stands for more databases than the event can name. No names follow then.
      for (let left = count === 254 ? 0 : count; left > 0; left--) reader.utf8ToZero();
    }
    // A newer server has sent a variable whose size is not known here, so the rest cannot be read. Servers write the most important variables first, so nothing
    // that is needed is lost.
    else break;
  }
  reader.position = end;
  return { sqlMode, clientCollation, serverCollation, databaseCollation, explicitTimestamps, options, isWithoutEffect };
}
