// Tables with random rows for random queries. All have the same columns: a number and a text to group and join by, some more values, and a time.
import type { GoldenCase, InputItem } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import type { PlainJson } from "@blumfeld/sql/values/plain-json.ts";
import type { Choices } from "./choices.ts";

/**
 * How a table changes. "append": rows are only added. "all": rows are also updated and deleted, and each update has the old and the new row. "upsert": rows are
 * also updated and deleted, but an update has only the new row.
 */
export type Changes = "append" | "all" | "upsert";

export interface TableOptions {
  readonly changes?: Changes;
  /** Whether the column `a` is the table's primary key. Default: true if `changes` is "upsert", otherwise false. */
  readonly hasKey?: boolean;
  readonly rowsMax?: number;
  /** Whether the table is read by look-ups, in `FOR SYSTEM_TIME AS OF`. */
  readonly isLookUp?: boolean;
}

export interface RandomTable {
  readonly name: string;
  readonly definition: string;
  readonly rows: readonly InputItem[];
}

/** What a random query consists of. The rows of its tables come in random order. */
export interface RandomQuery {
  readonly tables: readonly RandomTable[];
  readonly query: string;
  readonly views?: readonly string[];
  readonly config?: Readonly<Record<string, string>>;
  readonly mode?: GoldenCase["mode"];
}

const columns = "a INT, b STRING, c BIGINT, m DECIMAL(8, 2), ts TIMESTAMP(3)";
const names = ["x", "y", "Ulm", "Łódź"];
const kinds = { append: "I", all: "I,UB,UA,D", upsert: "I,UA,D" };

type Row = readonly [a: number | null, ...rest: PlainJson[]];

/**
 * Makes the times of a table's rows. Each is usually up to some seconds later than the one before. Now and then a time is earlier, and sometimes so much that
 * the watermark has already passed it.
 */
class Times {
  readonly #choice: Choices;
  #second = 1;

  constructor(choice: Choices) {
    this.#choice = choice;
  }

  next(): string {
    this.#second += this.#choice.is(8) ? 7 : this.#choice.below(3);
    const second = Math.max(0, this.#second - (this.#choice.is(4) ? this.#choice.below(7) : 0));
    const ms = this.#choice.is(4) ? "500" : "000";
    return new Date(Date.UTC(2026, 0, 1, 0, 0, second))
      .toISOString()
      .replace("T", " ")
      .replace(/\d{3}Z$/, ms);
  }
}

/** Makes a table with random rows. Its column `proc` is the time at which a row is processed. */
export function randomTable(choice: Choices, name: string, options: TableOptions = {}): RandomTable {
  const { changes = "append", hasKey = changes === "upsert", isLookUp = false, rowsMax = 14 } = options;
  const key = hasKey ? ", PRIMARY KEY (a) NOT ENFORCED" : "";
  // Flink can look rows up only in a table that has no computed columns and no watermark.
  const time = isLookUp ? "" : ", proc AS PROCTIME(), WATERMARK FOR ts AS ts - INTERVAL '2' SECOND";
  const lookUp = isLookUp ? ", 'lookup' = 'true'" : "";
  const times = new Times(choice);
  const row = (a?: Row[0]): Row => [
    a ?? (hasKey ? choice.below(5) : choice.is(9) ? null : choice.below(5)),
    choice.is(9) ? null : choice.of(names),
    choice.is(9) ? null : String(choice.below(9) - 3),
    choice.is(9) ? null : `${choice.below(40) - 9}.${choice.of(["00", "50", "25", "99"])}`.replace("-0.00", "0.00"),
    times.next(),
  ];
  const count = 3 + choice.below(rowsMax - 2);
  const maker = { append: appended, all: changed, upsert: upserted }[changes];
  return {
    name,
    definition: `CREATE TABLE ${name} (${columns}${time}${key}) WITH ('connector' = 'rows', 'changelog' = '${kinds[changes]}'${lookUp})`,
    rows: maker(choice, row, count, hasKey),
  };
}

type MakeRow = (a?: Row[0]) => Row;

function appended(_choice: Choices, row: MakeRow, count: number, hasKey: boolean): InputItem[] {
  return Array.from({ length: count }, (_, index): InputItem => ["+I", ...row(hasKey ? index : undefined)]);
}

function changed(choice: Choices, row: MakeRow, count: number, hasKey: boolean): InputItem[] {
  const live: Row[] = [];
  const items: InputItem[] = [];
  while (items.length < count) {
    const next = row();
    const sameKey = hasKey ? live.findIndex(([a]) => a === next[0]) : -1;
    const at = sameKey >= 0 ? sameKey : live.length > 0 && choice.is(2) ? choice.below(live.length) : -1;
    if (at < 0) {
      live.push(next);
      items.push(["+I", ...next]);
    } else if (choice.is(3)) items.push(["-D", ...live.splice(at, 1)[0]!]);
    else {
      const old = live[at]!;
      live[at] = hasKey ? [old[0], ...next.slice(1)] : next;
      items.push(["-U", ...old], ["+U", ...live[at]]);
    }
  }
  return items;
}

function upserted(choice: Choices, row: MakeRow, count: number): InputItem[] {
  const live = new Map<Row[0], Row>();
  return Array.from({ length: count }, (): InputItem => {
    const next = row();
    const old = live.get(next[0]);
    if (old !== undefined && choice.is(4)) {
      live.delete(next[0]);
      return ["-D", ...old];
    }
    live.set(next[0], old !== undefined && choice.is(6) ? old : next);
    return [old === undefined ? "+I" : "+U", ...live.get(next[0])!];
  });
}
