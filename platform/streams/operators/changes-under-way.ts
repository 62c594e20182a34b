// The changes that a table is sending at this moment. Its store has their new values already, although some of the
// operators behind it have not got them yet.
import type { TableState, TableView } from "./table-state.ts";

export class ChangesUnderWay {
  /** Whether a view needs them. If not, the table does not note them. */
  isWatched = false;
  readonly changes: { readonly key: unknown; readonly old: unknown }[] = [];
}

const ofStates = new WeakMap<TableState, ChangesUnderWay>();

export function changesUnderWay(state: TableState): ChangesUnderWay {
  if (!ofStates.has(state)) ofStates.set(state, new ChangesUnderWay());
  return ofStates.get(state)!;
}

/** Converts a key to a form in which equal keys can be found: keys that are objects are equal if their JSON is equal. */
export function comparableKey(key: unknown): unknown {
  if (typeof key !== "object" || key === null) return key;
  return JSON.stringify(key, (_name, part) => (typeof part === "bigint" ? String(part) : part));
}

/** The rows of a table without the changes that are in progress. The table must send old values. Rows have no time here. */
export function viewBeforeChanges(state: TableState): TableView {
  const underWay = changesUnderWay(state);
  underWay.isWatched = true;
  const sent = state.view("sent");
  const get = (key: unknown) => {
    const change = underWay.changes.find((each) => comparableKey(each.key) === comparableKey(key));
    return change === undefined ? sent.get(key) : change.old;
  };
  return { time: -1, get, getAsOf: get };
}
