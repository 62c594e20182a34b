// The columns of the rows that a step of a plan sends to the next step.
import { type SqlType, typeText } from "../../types/index.ts";

/** What a time attribute says about a row: when its event took place (the event time, to which watermarks belong), or when the row is processed. */
export type TimeKind = "event" | "processing";

export interface PlanColumn {
  readonly name: string;
  readonly type: SqlType;
  /** Which time attribute the column is. Null: an ordinary column, even if its type is TIMESTAMP. */
  readonly time: TimeKind | null;
  /**
   * The time attribute that MIN or MAX was computed of. The result is an ordinary column, but the schema of a query shows its type as that of a time attribute,
   * as in Flink.
   */
  readonly shownTime?: TimeKind | null;
}

export const plainColumn = (name: string, type: SqlType): PlanColumn => ({ name, type, time: null });

/** The type with its time attribute: `TIMESTAMP(3) *ROWTIME*`. */
export function columnTypeText({ time, type }: PlanColumn): string {
  if (time === null) return typeText(type);
  return `${typeText(type)} ${time === "event" ? "*ROWTIME*" : "*PROCTIME*"}`;
}

/** Makes the names of all columns different, as Flink does: a second `a` becomes `a0`. */
export function withUniqueNames(columns: readonly PlanColumn[]): readonly PlanColumn[] {
  const taken = new Set<string>();
  return columns.map((column) => {
    let { name } = column;
    for (let number = 0; taken.has(name); number++) name = `${column.name}${number}`;
    taken.add(name);
    return name === column.name ? column : { ...column, name };
  });
}
