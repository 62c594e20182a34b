// What a connector remembers of its tables: how they were when it last looked, and which are to be read again. This is
// stored in the connector's offset, so it always belongs to the records that Kafka has. Does no I/O.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Position, ResyncProgress } from "@blumfeld/connect";
import { type TableId, tableText } from "../table.ts";

/** The worker keeps fields with this beginning out of the offset that Debezium and users see. */
const tablesField = "blumfeld.tables";
const readingsField = "blumfeld.resyncs";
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

export function capturedIn(known: KnownTables | null | undefined): TableId[] {
  return [...(known?.tables.values() ?? [])].filter(({ shape }) => shape !== null).map(({ id }) => id);
}

export interface PlannedReading {
  readonly id: string;
  readonly table: TableId;
  readonly isRowsOnly: boolean;
  /** `joined`: the table is new in the capture. `loss`: the connector repairs a loss by itself. */
  readonly cause: "request" | "joined" | "loss";
}

export class CaptureState {
  /** The readings that have not ended, in their order. One that was interrupted begins again. */
  planned: readonly PlannedReading[] = [];
  /** How many readings have begun, each attempt counted. */
  attemptCount = 0;
  #ended: readonly ResyncProgress[] = [];
  #known: KnownTables | null = null;
  #emptied: readonly TableId[] = [];
  #knownText: string | undefined;

  constructor(offset: Position | null) {
    const [tables, readings] = [offset?.[tablesField], offset?.[readingsField]];
    if (typeof tables === "string") {
      const stored = unpacked(tables) as { tables: [string, KnownTable][]; facts: KnownTables["facts"] };
      this.#known = { tables: new Map(stored.tables), facts: stored.facts };
      this.#knownText = tables;
    }
    if (typeof readings === "string")
      [this.planned, this.#ended, this.attemptCount, this.#emptied = []] = unpacked(readings) as [
        PlannedReading[],
        ResyncProgress[],
        number,
        TableId[]?,
      ];
  }

  /** Null if the connector has never looked at its tables. */
  get known(): KnownTables | null {
    return this.#known;
  }

  get ended(): readonly ResyncProgress[] {
    return this.#ended;
  }

  /** Returns whether anything has changed. */
  remember({ facts, tables }: KnownTables): boolean {
    const gone = [...tables].filter(([, { shape }]) => shape === null).map(([name]) => name);
    const forgotten = new Set(gone.slice(0, -goneMax));
    const kept = [...tables].filter(([name]) => !forgotten.has(name));
    const before = this.#known && JSON.stringify([[...this.#known.tables], this.#known.facts]);
    if (before === JSON.stringify([kept, facts])) return false;
    this.#known = { tables: new Map(kept), facts };
    this.#knownText = packed({ tables: kept, facts });
    return true;
  }

  /** The last tables that are gone and whose topics have got a truncate record. A sink may have missed that record. */
  get emptied(): readonly TableId[] {
    return this.#emptied;
  }

  onEmptied(id: TableId): void {
    const others = this.#emptied.filter((each) => tableText(each) !== tableText(id));
    this.#emptied = [...others, id].slice(-emptiedMax);
  }

  end(progress: ResyncProgress): void {
    this.planned = this.planned.filter(({ id }) => id !== progress.id);
    this.#ended = [...this.#ended, progress].slice(-endedMax);
  }

  /** The fields of an offset from which the constructor restores this state. */
  fields(): Position {
    const hasReadings = this.attemptCount + this.planned.length > 0;
    return {
      ...(this.#knownText !== undefined && { [tablesField]: this.#knownText }),
      ...(hasReadings && { [readingsField]: packed([this.planned, this.#ended, this.attemptCount, this.#emptied]) }),
    };
  }
}

export function withoutState(offset: Position | null): Position | null {
  if (offset === null) return null;
  const { [tablesField]: _tables, [readingsField]: _readings, ...rest } = offset;
  return rest;
}

/** Every stored offset has the state, and a database may have thousands of tables. */
const packed = (value: unknown): string => deflateRawSync(JSON.stringify(value)).toString("base64");
const unpacked = (text: string): unknown => JSON.parse(inflateRawSync(Buffer.from(text, "base64")).toString());
