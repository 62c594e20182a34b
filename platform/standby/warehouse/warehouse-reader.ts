// Copies all lake tables of a running cluster from their folders, again and again.
import { OneAtATime, sideBySide } from "@blumfeld/core/base";
import { FileMissing, type FileSource } from "@blumfeld/iceberg/format";
import type { Cluster, Problem } from "../base/index.ts";
import { filesOf, type LocalTable, LocalTables, omission, reasonOf } from "./local-tables.ts";
import { type CopiedTable, type FileTarget, TableCopier } from "./table-copier.ts";

export interface TableOutcome {
  readonly table: LocalTable;
  /** With a problem, this is an earlier state of the table or null. */
  readonly copied: CopiedTable | null;
  readonly problem: Problem | null;
  /** Whether the target has the table's present state. */
  readonly isCurrent: boolean;
}

/** With this, a target refuses further files until the next round. */
export class TimeIsUp extends Error {}

const attemptsMax = 5;

export class WarehouseReader {
  readonly #tables: LocalTables;
  readonly #disk: FileSource;
  readonly #tableReads = new OneAtATime();
  #copiers = new Map<string, TableCopier>();
  /** Where the next round begins: after the table that has used up the time, so that it cannot starve the others. */
  #first = 0;

  constructor(source: Cluster, disk: FileSource) {
    this.#tables = new LocalTables(source);
    this.#disk = disk;
  }

  async copyTo(target: FileTarget, tablesAtOnce = 1): Promise<TableOutcome[]> {
    const used = new Map<string, TableCopier>();
    const tables = await this.#tables.read();
    const copy = async (table: LocalTable): Promise<TableOutcome> => {
      const key = `${table.folder} ${table.location}`;
      const copier = this.#copiers.get(key) ?? new TableCopier(filesOf(table, this.#disk), table.location);
      this.#copiers.set(key, copier);
      used.set(key, copier);
      try {
        const problem = await this.#copy(table, copier, target, attemptsMax);
        return { table, copied: copier.copied, problem, isCurrent: problem === null };
      } catch (error) {
        if (!(error instanceof TimeIsUp)) throw error;
        return { table, copied: copier.copied, problem: null, isCurrent: false };
      }
    };
    const inTurn = [...tables.slice(this.#first), ...tables.slice(0, this.#first)];
    const outcomes = await sideBySide(inTurn, copy, { countMax: tablesAtOnce });
    const late = outcomes.find(({ isCurrent, problem }) => !isCurrent && problem === null);
    this.#copiers = used;
    this.#first = late === undefined ? 0 : tables.indexOf(late.table) + 1;
    return outcomes;
  }

  async #copy(table: LocalTable, copier: TableCopier, target: FileTarget, attempts: number): Promise<Problem | null> {
    try {
      await copier.copy(table["metadata-location"], target);
      return null;
    } catch (error) {
      if (!(error instanceof FileMissing)) return omission(table.name, reasonOf(error));
    }
    // The snapshot may have expired during a long copy. Its successor has most of the same files.
    const tables = await this.#tableReads.run(() => this.#tables.read());
    const next = tables.find(({ location }) => location === table.location) ?? table;
    if (attempts > 1 && next["metadata-location"] !== table["metadata-location"])
      return this.#copy(next, copier, target, attempts - 1);
    // The text names no file, so that it stays the same from commit to commit.
    return omission(table.name, `this machine does not have all of them in ${table.folder ?? table.location}`);
  }
}
