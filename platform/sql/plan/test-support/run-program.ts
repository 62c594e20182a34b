// Runs Flink's own test programs: some rows, a savepoint, and more rows in a job that is started from the savepoint.
import type { PlainJson } from "../../values/plain-json.ts";
import type { ChangeItem, GoldenCase, InputItem } from "./golden-case.ts";
import { runCase } from "./run-case.ts";

type Rows = readonly (readonly [kind: string, ...values: PlainJson[]])[];

interface ProgramStep {
  readonly source?: string;
  readonly sink?: string;
  readonly rows?: Rows;
  readonly rowsAfterRestore?: Rows;
  /** The expected rows as Java prints them, for rows that are not recorded as values. */
  readonly text?: readonly string[];
  readonly textAfterRestore?: readonly string[];
  readonly changelogMatters?: boolean;
}

export interface Program {
  readonly id: string;
  readonly description: string;
  readonly setup: readonly ProgramStep[];
}

/**
 * Whether to run a program with a savepoint in the middle. For this, the program must have rows for the time after the savepoint, and its expected results must
 * be all changes, not only the rows that are left at the end. Other programs are run only without a savepoint.
 */
export const hasRestore = ({ setup }: Program): boolean =>
  setup.some(({ rowsAfterRestore = [] }) => rowsAfterRestore.length > 0) &&
  setup.every(({ changelogMatters }) => changelogMatters !== false);

/** The results of each sink, before the savepoint and after it. */
type Results = Readonly<Record<string, readonly [before: readonly string[], after: readonly string[]]>>;

/** Writes a time as Java does: `2020-04-15 08:00:00.000` becomes `2020-04-15T08:00`. */
const timeText = (text: string): string =>
  text.replace(/^(\d{4}-\d\d-\d\d) (\d\d:\d\d)(:\d\d)(\.\d+)?(Z?)$/, (_, day, minute, second, rest = "", zone) => {
    const digits = rest.replace(/\.?0+$/, "");
    return `${day}T${minute}${second === ":00" && digits === "" && zone === "" ? "" : second}${digits}${zone}`;
  });

const rowText = ([kind, ...values]: Rows[number]): string =>
  plainText(`${kind}[${values.map((value) => timeText(String(value))).join(", ")}]`);

/** Removes the `.0` that Java prints after a DOUBLE without a fraction. */
const plainText = (text: string): string => text.replace(/(\d)\.0(?=[,\]])/g, "$1");

const textsOf = (rows: Rows | undefined, texts: readonly string[] | undefined): readonly string[] =>
  (rows?.map(rowText) ?? texts?.map(plainText) ?? []).toSorted();

export function expectedResults({ setup }: Program): Results {
  return Object.fromEntries(
    setup.flatMap(({ rows, rowsAfterRestore, sink, text, textAfterRestore }) =>
      sink === undefined ? [] : [[sink, [textsOf(rows, text), textsOf(rowsAfterRestore, textAfterRestore)]]],
    ),
  );
}

/** Runs a test program. `each`: the same program in the file of answers that were recorded from Flink. The SQL statements are taken from there. */
export function runProgram({ setup }: Program, each: GoldenCase): Results {
  const sources = setup.filter(({ source }) => source !== undefined);
  const before = sources.flatMap(({ rows = [], source }) => rows.map(() => source!));
  const after = sources.flatMap(({ rowsAfterRestore = [], source }) => rowsAfterRestore.map(() => source!));
  const { error, results } = runCase({ ...each, order: [...before, ...after], restoreAt: before.length }, noFile);
  if (error !== null) throw error.cause;
  const isBefore = ([item]: ChangeItem): boolean => item !== null && item < before.length;
  return Object.fromEntries(
    Object.entries(results[0]!.sinks!).map(([sink, { changelog = [] }]) => {
      const formatChanges = (fits: (change: ChangeItem) => boolean): readonly string[] =>
        changelog
          .filter(fits)
          .map(([, ...row]) => rowText(row))
          .toSorted();
      return [sink, [formatChanges(isBefore), formatChanges((change) => !isBefore(change))]];
    }),
  );
}

const noFile = (): readonly InputItem[] => [];
