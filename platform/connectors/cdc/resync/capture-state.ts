// What a connector remembers of its tables: their definitions at the last check, and the planned readings. A *reading*
// is one resync of one table. This state is stored in the connector's source offset, so it always belongs to the
// records that Kafka has. Does no I/O.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Position, ResyncProgress } from "@blumfeld/connect";
import { type TableId, tableText } from "../table.ts";

/** The worker hides fields with the prefix `blumfeld.` from the offset that Debezium and users see. */
const tablesField = "blumfeld.tables";
const readingsField = "blumfeld.resyncs";
/** These three bounds limit the history, because the whole state is part of every stored offset. */
const endedMax = 20;
const goneMax = 1000;
const emptiedMax = 100;

export interface KnownTable<Shape = unknown> {
  readonly id: TableId;
  /** What the connector for the database compares, as JSON. Null: the table is no longer captured, but has a topic. */
  readonly shape: Shape | null;
}

export interface KnownTables<Shape = unknown> {
  /** By the names that `tableText` writes. */
  readonly tables: ReadonlyMap<string, KnownTable<Shape>>;
  /** Whatever else the connector for the database needs for the comparison. */
  readonly facts: Readonly<Record<string, string | number>>;
}

/** Returns the known tables that are still captured. */
export function capturedIn(known: KnownTables | null | undefined): TableId[] {
  return [...(known?.tables.values() ?? [])].filter(({ shape }) => shape !== null).map(({ id }) => id);
}

export interface PlannedReading {
  readonly id: string;
  readonly table: TableId;
  /** Whether only the present rows are sent. Otherwise a truncate record precedes them. */
  readonly isRowsOnly: boolean;
  /** `joined`: the table is new in the capture. `loss`: the connector repairs a loss by itself. */
  readonly cause: "request" | "joined" | "loss";
}

/** The stored form of the readings. The last element may be missing. */
type StoredReadings = [planned: PlannedReading[], ended: ResyncProgress[], attemptCount: number, emptied?: TableId[]];

export class CaptureState {
  /** The readings that have not ended, in their order. One that was interrupted begins again. */
  planned: readonly PlannedReading[] = [];
  /** How many readings have begun, each attempt counted. */
  attemptCount = 0;
  #ended: readonly ResyncProgress[] = [];
  #known: KnownTables | null = null;
  #emptied: readonly TableId[] = [];
  /** `#known` in its stored form, which is kept so that it is compressed only when it changes. */
  #compressedKnown: string | undefined;

  /** Restores the state from the connector's stored source offset. A connector without an offset starts empty. */
  constructor(offset: Position | null) {
    const tables = offset?.[tablesField];
    const readings = offset?.[readingsField];
    if (typeof tables === "string") {
      const stored = decompress(tables) as { tables: [string, KnownTable][]; facts: KnownTables["facts"] };
      this.#known = { tables: new Map(stored.tables), facts: stored.facts };
      this.#compressedKnown = tables;
    }
    if (typeof readings === "string") {
      const [planned, ended, attemptCount, emptied = []] = decompress(readings) as StoredReadings;
      this.planned = planned;
      this.#ended = ended;
      this.attemptCount = attemptCount;
      this.#emptied = emptied;
    }
  }

  /** Null if the connector has never looked at its tables. */
  get known(): KnownTables | null {
    return this.#known;
  }

  get ended(): readonly ResyncProgress[] {
    return this.#ended;
  }

  /**
   * Replaces the known tables, and returns whether anything has changed. A table whose `shape` (its definition) is null
   * is no longer captured, and only the last `goneMax` of those are kept, so that the offset stays small.
   */
  remember({ facts, tables }: KnownTables): boolean {
    const gone = [...tables].filter(([, { shape }]) => shape === null).map(([name]) => name);
    const forgotten = new Set(gone.slice(0, -goneMax));
    const kept = [...tables].filter(([name]) => !forgotten.has(name));
    const before = this.#known && JSON.stringify([[...this.#known.tables], this.#known.facts]);
    if (before === JSON.stringify([kept, facts])) return false;
    this.#known = { tables: new Map(kept), facts };
    this.#compressedKnown = compress({ tables: kept, facts });
    return true;
  }

  /** The last tables that are gone and whose topics have got a truncate record. A sink may have missed that record. */
  get emptied(): readonly TableId[] {
    return this.#emptied;
  }

  /** Call this when the topic of a table that is gone has got its truncate record. */
  onEmptied(id: TableId): void {
    const others = this.#emptied.filter((each) => tableText(each) !== tableText(id));
    this.#emptied = [...others, id].slice(-emptiedMax);
  }

  /** Moves a reading from the planned ones to those that have ended. */
  end(progress: ResyncProgress): void {
    this.planned = this.planned.filter(({ id }) => id !== progress.id);
    this.#ended = [...this.#ended, progress].slice(-endedMax);
  }

  /** Returns this state as fields to add to a source offset. The constructor restores the state from them. */
  fields(): Position {
    const hasReadings = this.attemptCount + this.planned.length > 0;
    return {
      ...(this.#compressedKnown !== undefined && { [tablesField]: this.#compressedKnown }),
      ...(hasReadings && { [readingsField]: compress([this.planned, this.#ended, this.attemptCount, this.#emptied]) }),
    };
  }
}

/** Returns the offset without the fields of a CaptureState, so only the position in the log is left. */
export function withoutState(offset: Position | null): Position | null {
  if (offset === null) return null;
  const { [tablesField]: _tables, [readingsField]: _readings, ...rest } = offset;
  return rest;
}

/** The state is compressed, because every stored offset has it and a database may have thousands of tables. */
const compress = (value: unknown): string => deflateRawSync(JSON.stringify(value)).toString("base64");
const decompress = (text: string): unknown => JSON.parse(inflateRawSync(Buffer.from(text, "base64")).toString());
