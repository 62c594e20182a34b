// Keeps transactions whole after a switch or a restore. The copied topic has each of them for all its tables or for none,
// but a table's files may be older or newer than the topic, or come from a commit that has failed.
import {
  beforeTransaction,
  historyOf,
  isByOtherEngine,
  lastTransactionOf,
  partnersOf,
  recoveryProperty,
  type TableMetadata,
  TableProblem,
  type Transaction,
  transactionLogOf,
} from "@blumfeld/iceberg/format";
import { dottedName, type Name, type TableEntry } from "./state.ts";

export interface RecoveredTable {
  readonly name: Name;
  readonly entry: Pick<TableEntry, "transactions">;
  readonly metadata: TableMetadata;
}

/** The UUIDs of the tables with which this one must be recovered, by its entry and by its files. */
export const linksOf = (entry: RecoveredTable["entry"], metadata?: TableMetadata): string[] => [
  ...(entry.transactions?.tables ?? []),
  ...(metadata === undefined ? [] : partnersOf(metadata)),
];

/** Puts tables into one group if they have a link in common, directly or through others. */
export function linkedGroups<Table extends { readonly links: readonly string[] }>(tables: readonly Table[]): Table[][] {
  let groups: Table[][] = [];
  for (const table of tables) {
    const own = new Set(table.links);
    const linked = groups.filter((group) => group.some(({ links }) => links.some((uuid) => own.has(uuid))));
    groups = [...groups.filter((group) => !linked.includes(group)), [...linked.flat(), table]];
  }
  return groups;
}

/** Whether the copied topic has the table as it was before this transaction. */
export const isAfterEntry = ({ sequence }: Transaction, entry: RecoveredTable["entry"]): boolean =>
  sequence > (entry.transactions?.last ?? 0);

/** Whether a table has a transaction that the copied topic does not name. */
export function hasLaterTransaction({ entry, metadata }: RecoveredTable, transaction: Transaction): boolean {
  const { forgotten, notes } = transactionLogOf(metadata);
  if (notes.some(({ id }) => id === transaction.id)) return true;
  return isAfterEntry(transaction, entry) && transaction.sequence <= forgotten;
}

function isPartial(transaction: Transaction, table: RecoveredTable, group: readonly RecoveredTable[]): boolean {
  return transaction.tables.some((uuid) => {
    const partners = group.filter(({ metadata }) => metadata["table-uuid"] === uuid);
    if (isAfterEntry(transaction, table.entry)) return !partners.some((one) => hasLaterTransaction(one, transaction));
    // Only a loss counts. A user may have dropped the partner since, or registered an older state of it.
    return partners.some(
      ({ entry, metadata }) => !isAfterEntry(transaction, entry) && lastTransactionOf(metadata) < transaction.sequence,
    );
  });
}

/**
 * Returns the tables' metadata without the transactions that one of them lacks. Throws a TableProblem if a table cannot
 * go back that far.
 */
export function withWholeTransactions(tables: readonly RecoveredTable[]): TableMetadata[] {
  const group = tables.map((table) => ({ ...table }));
  // A table that goes back loses its later transactions too, and so their other tables must follow.
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const table of group) {
      const index = transactionLogOf(table.metadata).notes.findIndex((note) => isPartial(note, table, group));
      if (index < 0) continue;
      requireNoLaterRows(table, index, group);
      table.metadata = takenBack(table, index);
      hasChanged = true;
    }
  }
  for (const table of group) requireReach(table, group);
  return group.map(({ metadata }) => metadata);
}

const isBehindEntry = ({ entry, metadata }: RecoveredTable): boolean =>
  lastTransactionOf(metadata) < (entry.transactions?.last ?? 0);

/** Throws if a partner has lost transactions that may be among those whose notes this table no longer has. */
function requireReach({ metadata, name }: RecoveredTable, group: readonly RecoveredTable[]): void {
  const { forgotten } = transactionLogOf(metadata);
  const behind = group
    .filter(isBehindEntry)
    .filter(({ entry }) => linksOf(entry).includes(metadata["table-uuid"]))
    .find((partner) => lastTransactionOf(partner.metadata) < forgotten);
  if (behind !== undefined)
    throw new TableProblem(
      `${dottedName(behind.name)} lacks transactions that are too old to undo in ${dottedName(name)}`,
    );
}

/** A partner outside the group may be just a table that is newer than the copy. Only a user may give up rows for that. */
function requireNoLaterRows({ metadata, name }: RecoveredTable, index: number, group: readonly RecoveredTable[]): void {
  const { snapshot, tables } = transactionLogOf(metadata).notes[index]!;
  if (tables.every((uuid) => group.some((one) => one.metadata["table-uuid"] === uuid))) return;
  const since = historyOf(metadata, "main", (one) => one["snapshot-id"] === snapshot);
  if (since.some((one) => one["snapshot-id"] !== snapshot && isByOtherEngine(one)))
    throw new TableProblem(
      `${dottedName(name)} has rows that follow a transaction whose other part this cluster lacks`,
    );
}

function takenBack(table: RecoveredTable, index: number): TableMetadata {
  try {
    const metadata = beforeTransaction(table.metadata, index);
    if (!isBehindEntry({ ...table, metadata })) return metadata;
    return { ...metadata, properties: { ...metadata.properties, [recoveryProperty]: "earlier" } };
  } catch (cause) {
    const problem = `${dottedName(table.name)} cannot undo a transaction that another table lacks`;
    throw new TableProblem(`${problem} (${(cause as Error).message})`, { cause });
  }
}
