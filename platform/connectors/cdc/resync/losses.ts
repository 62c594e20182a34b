// The ways in which a table's topic comes to differ from the table, and the sentences for those that all databases
// have.
//
// Each such difference is a *loss*, which users see as a notice. A *copy* is what a sink has built from the topic. A
// *truncate record* tells the sinks to empty their copies.
import { type TableId, tableText } from "../table.ts";

export interface Loss {
  /** The table's name, as `tableText` writes it. */
  readonly table: string;
  /** Tells the losses of one table apart, such as `column city`. */
  readonly about: string;
  /** What repairs it. `rows`: the table's present rows. `truncate`: copies must also lose the rows that they have. */
  readonly needs: "rows" | "truncate";
  readonly kind: "missing" | "repeated" | "doubtful";
  readonly text: string;
  /** Set if reading the table again does not help before the user has done what the text says. */
  readonly isBlocked?: boolean;
}

const unlogged = "The log does not have what that did to existing rows";

/** A loss that concerns one column, and that sending the table's present rows repairs. */
export function columnLoss(id: TableId, column: string, text: string, kind: Loss["kind"] = "missing"): Loss {
  return { table: tableText(id), about: `column ${column}`, needs: "rows", kind, text };
}

export function columnRenamed(id: TableId, before: string, after: string): Loss {
  const text = `The column ${before} of ${tableText(id)} was renamed to ${after}. The records of existing rows have its values under the old name.`;
  return columnLoss(id, before, text);
}

export function columnDropped(id: TableId, column: string): Loss {
  const text = `The column ${column} of ${tableText(id)} was dropped. The records of existing rows still have its values.`;
  return columnLoss(id, column, text);
}

export function columnRetyped(id: TableId, column: string): Loss {
  const text = `The type of ${column} in ${tableText(id)} was changed. ${unlogged}, so their records are outdated.`;
  return columnLoss(id, column, text);
}

/** The loss after a migration has added a column and given existing rows a value in it, such as a default. */
export function columnFilled(id: TableId, column: string, kind: Loss["kind"] = "missing"): Loss {
  const text = `The column ${column} was added to ${tableText(id)} with values for existing rows. The log does not have these values, so the records of those rows lack them.`;
  return { ...columnLoss(id, column, text, kind), about: `new column ${column}` };
}

/** The loss after a column that the records used to omit has become part of them. */
export function columnIncluded(id: TableId, column: string): Loss {
  const text = `The records of ${tableText(id)} have the column ${column} now, but those of existing rows lack it.`;
  return { ...columnFilled(id, column), text };
}

/**
 * Makes the losses of key columns require a truncate record. New values in such a column are new keys, so sending only
 * the present rows would leave the old keys in the copies.
 */
export function withKey(losses: readonly Loss[], key: readonly string[]): Loss[] {
  const isOfKey = ({ about }: Loss): boolean =>
    key.some((name) => about.toLowerCase() === `column ${name.toLowerCase()}`);
  return losses.map((loss) => (isOfKey(loss) ? { ...loss, needs: "truncate" } : loss));
}

/**
 * Makes a loss after which copies may have rows that the table does not have, so that its repair needs a truncate
 * record. `about` tells it from the table's other losses. `kind` is "doubtful" if the damage is only possible.
 */
export function staleRows(id: TableId, about: string, text: string, kind: Loss["kind"] = "missing"): Loss {
  return { table: tableText(id), about, needs: "truncate", kind, text };
}

export function keyChanged(id: TableId, before: readonly string[], after: readonly string[]): Loss {
  const [old, now] = [before, after].map((key) => (key.length === 0 ? "none" : `(${key.join(", ")})`));
  const text = `The key of ${tableText(id)} was changed from ${old} to ${now}. The records of existing rows have the old key, so copies may lose rows or have them twice.`;
  return staleRows(id, "key", text);
}

/** The loss of a table that no longer exists under its name. `fate` says what happened, such as `was dropped`. */
export function tableGone(id: TableId, fate: string): Loss {
  return staleRows(id, "table", `${tableText(id)} ${fate}, but its topic and its copies still have its rows.`);
}

export function tableReplaced(id: TableId): Loss {
  const text = `${tableText(id)} was replaced by another table. Its topic has the rows of the former one, and may lack those of the new one.`;
  return staleRows(id, "table", text);
}

/** The loss after a part of the database's log is gone. `reason` says why, and how the connector continues. */
export function logLost(id: TableId, reason: string): Loss {
  return staleRows(id, "log", `Changes of ${tableText(id)} may be lost: ${reason}.`, "doubtful");
}

/** The loss after a TRUNCATE whose record could not be sent. `reason` says why not. */
export function keptByTruncate(id: TableId, topic: string, reason: string): Loss {
  const text = `${tableText(id)} was emptied by TRUNCATE, but consumers of ${topic} still have its rows: ${reason}.`;
  return staleRows(id, "truncate", text);
}

/** The loss after a change in the log was skipped. `reason` says why it could not be read. */
export function changeSkipped(id: TableId, reason: string): Loss {
  return staleRows(id, "skipped", `A change of ${tableText(id)} was skipped: ${reason}.`);
}

/** The loss after the rows of a table without a key were sent again. `cause` is what has interrupted their reading. */
export function rowsRepeated(id: TableId, cause: string): Loss {
  const text = `${tableText(id)} has no key, and its reading began again because of ${cause}, so copies have the rows twice that were sent before.`;
  return staleRows(id, "repeated", text, "repeated");
}
