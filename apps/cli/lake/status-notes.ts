// The lines below the table of `blum lake status`.
import { groupBy } from "@blumfeld/core/base";
import { repairText, type SourceReadings } from "./source-readings.ts";
import { type SourceState, stalledOf, stalledText } from "./source-state.ts";

interface Noted {
  readonly table: string;
  readonly connector: string | null;
  readonly problem: string | null;
  readonly sources?: readonly SourceState[];
  readonly refused: number | null;
  readonly deadLetters: string | null;
  readonly notices: readonly { readonly kind: string; readonly text: string; readonly repair?: string }[];
}

function notesOf(
  { deadLetters, notices, problem, refused, sources = [] }: Noted,
  readings: readonly SourceReadings[],
): string[] {
  const isNoticed = notices.some(({ text }) => text === problem);
  return [
    ...notices.map(
      ({ kind, repair, text }) => `${kind}: ${text}${repair ? `\n  repair: ${repairText(repair, readings)}` : ""}`,
    ),
    ...stalledOf(sources).map(stalledText),
    ...(problem && !isNoticed ? [problem] : []),
    ...(refused ? [`the topic ${deadLetters} has the refused records, with the reasons in their headers`] : []),
  ];
}

/** What several tables of a sink share stands once, under the sink's name. */
export function statusNotes(rows: readonly Noted[], readings: readonly SourceReadings[] = []): string[] {
  const noted = rows.flatMap((row) => notesOf(row, readings).map((note) => ({ ...row, note })));
  const groups = groupBy(noted, ({ connector, note }) => `${connector}\n${note}`);
  return [...groups.values()].flatMap((sharing) => {
    const { connector, note, table } = sharing[0]!;
    return `${sharing.length > 1 ? connector : table}: ${note}`.split("\n");
  });
}

/** A sink has one topic for the refused records of all its tables, so for each of several that is only a bound. */
export function refusedCell({ connector, refused }: Noted, rows: readonly Noted[]): string | number {
  const isShared = rows.filter((other) => other.connector === connector).length > 1;
  return refused && isShared ? `≤ ${refused}` : (refused ?? "-");
}
