// The elements of a data stream. An operator passes them on as rows of two columns, so that streams and SQL's tables run in one job.
import type { Row } from "../base/row.ts";

/** A value of the program, and its event time in milliseconds since 1970; null if it has none. */
export type Element = readonly [value: unknown, time: number | null];

export const elementOf = (row: Row): Element => row as Element;
