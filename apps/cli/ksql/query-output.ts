// Turns the rows of a query into the pages of SQL's result views, or into lines of JSON.
import { timedOut, within } from "@blumfeld/core/base";
import { type Json, writeJson } from "@blumfeld/core/json";
import { systemTimers } from "@blumfeld/host/process";
import type { QueryColumn, QueryRow } from "@blumfeld/ksql/client";
import { redrawMs } from "../sql/live-table.ts";
import { type ShownPage, type ShownRow, shownColumn } from "../sql/shell-session.ts";

/** JSON may have DEL and the C1 controls as they are, and a terminal would obey them. */
export const jsonForTerminal = (text: string): string =>
  text.replace(/[\x7f-\x9f]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);

export function rowJson(columns: readonly QueryColumn[], { isTombstone, values }: QueryRow): string {
  const members = new Map<string, Json>(columns.map(({ name }, at) => [name, values[at] ?? null]));
  return jsonForTerminal(writeJson(isTombstone ? members.set("$tombstone", true) : members));
}

/** A push query does not say which columns are its key, so each change is a row of its own. */
function shownRow({ isTombstone, values }: QueryRow): ShownRow {
  const cellOf = (value: Json) =>
    value === null ? (isTombstone ? "<deleted>" : null) : typeof value === "string" ? value : writeJson(value);
  return { kind: "+I", cells: values.map(cellOf) };
}

/** While no rows come, it yields empty pages, so that a live table draws the last rows and its clock runs. */
export async function* pagesOf(
  columns: readonly QueryColumn[],
  batches: AsyncIterator<readonly QueryRow[]>,
): AsyncGenerator<ShownPage> {
  const shown = columns.map(({ name, type }) => shownColumn(name, /^\w*/.exec(type)![0]));
  const empty = { columns: shown, isQuery: true, hasChanges: false, hasContent: true, jobId: null, rows: [] };
  yield empty;
  for (let pending = batches.next(); ;) {
    const next = await within(systemTimers, redrawMs, pending);
    if (next === timedOut) yield empty;
    else if (next.done === true) return;
    else {
      yield { ...empty, rows: next.value.map(shownRow) };
      pending = batches.next();
    }
  }
}

/** The first `countMax` items of the batches. */
export async function* limited<Item>(
  batches: AsyncIterable<readonly Item[]>,
  countMax: number,
): AsyncGenerator<readonly Item[]> {
  let left = countMax;
  for await (const batch of batches) {
    yield batch.slice(0, left);
    left -= batch.length;
    if (left <= 0) return;
  }
}
