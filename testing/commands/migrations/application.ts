// The application whose database is captured. It updates its accounts all the time, and adds to a table without a key.
// In turn it deletes no row of each migrated table, which needs the locks and the replica identity of a real write.
import { databaseAt } from "@blumfeld/cli/cdc/database-url.ts";
import type { Config } from "@blumfeld/connect";
import { processIo } from "@blumfeld/terminal/io";
import { accountCount, accountsTable, type Change, codeOf, type Values, visitsTable } from "./changes.ts";
import { Repeater } from "./repeater.ts";
import type { Source } from "./sources.ts";
import type { Waits } from "./waits.ts";

const turnPauseMs = 250;

const int = (value: number) => ({ type: "int", text: String(value) }) as const;
const rowOf = (id: number): Values => ({ id: int(id), code: { type: "short", text: codeOf(id) }, part: int(0) });

function creationOf(table: string, key: readonly string[], rowCount: number): Change[] {
  return [
    { kind: "create", table, definition: { columns: [], key, parts: [], logsOldRows: key.length === 0 } },
    { kind: "insert", table, rows: Array.from({ length: rowCount }, (_, at) => rowOf(at)) },
  ];
}

export interface ApplicationParts {
  readonly source: Source;
  readonly waits: Waits;
  readonly hasVisits: boolean;
  readonly migratedTables: () => Promise<readonly string[]>;
}

export class Application {
  readonly writer = new Repeater(() => this.#takeTurn());
  readonly #parts: ApplicationParts;
  #turn = 0;
  #isFailureAnnounced = false;
  #keylessTable: string | null = null;

  constructor(parts: ApplicationParts) {
    this.#parts = parts;
  }

  async createTables(): Promise<void> {
    const { hasVisits, source } = this.#parts;
    const visits = hasVisits ? creationOf(visitsTable, [], 1) : [];
    for (const change of [...creationOf(accountsTable, ["id"], accountCount), ...visits]) await source.write(change);
  }

  /** Runs the check of `blum lake add --database`, which says whether writes fail while a table has no key. */
  async readAnnouncement(source: Config): Promise<void> {
    const { check, url } = await databaseAt(processIo, this.#parts.source.url.href);
    const findings = await check(url, { publishes: true, source });
    this.#isFailureAnnounced = findings.some(({ text }) =>
      /fail after a migration that drops its primary key/.test(text),
    );
  }

  /** `migrate` drops the table's key, and adds it again. */
  async whileKeyless(table: string, migrate: () => Promise<void>): Promise<void> {
    this.#keylessTable = table;
    await migrate();
    // A failure from before the new key may still be on its way.
    await this.writer.stop();
    this.#keylessTable = null;
    this.writer.start();
  }

  async touch(table: string): Promise<void> {
    try {
      await this.#parts.source.touch(table);
    } catch (error) {
      const { message } = error as Error;
      if (!(this.#isFailureAnnounced && table === this.#keylessTable && message.includes("replica identity")))
        throw new Error(`a write to ${table} fails, which the command has not announced: ${message}`);
      this.#parts.waits.announcedFailureCount++;
    }
  }

  async #takeTurn(): Promise<number> {
    const { hasVisits, migratedTables, source } = this.#parts;
    const turn = ++this.#turn;
    await source.write(
      hasVisits && turn % 16 === 0
        ? { kind: "insert", table: visitsTable, rows: [rowOf(turn)] }
        : { kind: "update", table: accountsTable, ids: [(turn * 37) % accountCount], values: { part: int(turn) } },
    );
    const tables = await migratedTables();
    await this.touch(tables[turn % tables.length]!);
    return turnPauseMs;
  }
}
