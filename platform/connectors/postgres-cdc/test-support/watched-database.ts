// A table watch on a catalog in memory, which answers the watch's queries and records what it reports.
import type { Config } from "@blumfeld/connect";
import { vi } from "vitest";
import { type KnownTables, TableChoice } from "../../cdc/index.ts";
import type { Findings } from "../../cdc/resync/resyncs.ts";
import { Notices } from "../../cdc/task/notices.ts";
import type { Refusal } from "../catalog/refusals.ts";
import type { CatalogTable, ColumnShape } from "../catalog/shapes.ts";
import type { Running } from "../reading/running.ts";
import { TableWatch } from "../reading/table-watch.ts";

export const column = (number: number, name: string, more: Partial<ColumnShape> = {}): ColumnShape => ({
  number,
  name,
  type: 23,
  modifier: -1,
  xid: 1,
  ...more,
});

export const table = (oid: number, name: string, more: Partial<CatalogTable> = {}): CatalogTable => ({
  oid,
  name,
  namespace: "s",
  kind: "r",
  parent: null,
  file: oid,
  toast: 0,
  attachedXid: null,
  xid: 1,
  columnCount: 2,
  columns: [column(1, "id"), column(2, "v")],
  key: ["id"],
  hasIdentity: true,
  identity: "d",
  isLogged: true,
  wasAttached: false,
  wasTruncated: false,
  entry: null,
  ...more,
});

export class WatchedDatabase {
  tables: CatalogTable[];
  /** The row of pg_publication. */
  publication: object | null = { pubviaroot: true };
  /** The other tables are published, unless they are partitions. */
  unpublished = new Set<number>();
  columnList: string[] | null = null;
  readonly reasons = new Map<number, Refusal["reason"]>();
  /** The bodies of the event triggers. */
  triggers: string[] = [];
  /** Queries see the transactions before this one. */
  nextXid = 100;
  nowMs = 0;
  /** The name of the table that is about to be read. */
  planned: string | null = null;
  known: KnownTables | null = null;
  checkCount = 0;
  onQuery: (sql: string) => void = () => {};
  /** The statements that have changed something. */
  readonly statements: string[] = [];
  readonly expectNone = vi.fn();
  readonly notices = new Notices();
  readonly running: Running;
  readonly watch: TableWatch;
  readonly #reports: string[] = [];

  constructor(tables: CatalogTable[], settings: Config = {}, version = 180_000) {
    this.tables = tables;
    const config: Config = { "publication.name": "own", "publish.via.partition.root": "true", ...settings };
    this.running = {
      config,
      notices: this.notices,
      logger: { info() {}, warn() {} },
      choice: new TableChoice({ config, namespaceWord: "schema", isBuiltIn: () => false }),
      records: { ignoresTruncates: false },
      catalog: { keys: { expectNone: this.expectNone }, all: async () => this.tables },
      session: {
        version,
        query: async (sql: string) => this.#answer(sql),
        alone: (work: () => unknown) => work(),
        client: { query: async (sql: string) => ({ rows: this.#answer(sql) }) },
      },
      resyncs: {
        rowSettings: "{}",
        isAutomatic: config["blumfeld.resync.mode"] === "auto",
        known: () => this.known,
        isPlanned: ({ name }: CatalogTable) => name === this.planned,
        report: async (findings: Findings) => this.#report(findings),
      },
    } as unknown as Running;
    const after = (delayMs: number, callback: () => void) => {
      this.nowMs += delayMs;
      queueMicrotask(callback);
      return { cancel() {} };
    };
    this.watch = new TableWatch(this.running, { timers: { after }, nowMs: () => this.nowMs });
  }

  /** What was reported since the last call. */
  reports(): string[] {
    return this.#reports.splice(0);
  }

  /** Replaces the tables, checks them, and returns the reports. */
  async migrate(...tables: CatalogTable[]): Promise<string[]> {
    this.tables = tables;
    await this.watch.check();
    return this.reports();
  }

  #report({ joined = [], known, losses = [] }: Findings): void {
    this.known = known ?? this.known;
    if (known !== undefined) this.checkCount++;
    for (const loss of losses) {
      this.notices.lose(loss);
      this.#reports.push(`${loss.table} ${loss.about}${loss.isBlocked ? " (blocked)" : ""}`);
    }
    this.#reports.push(...joined.map(({ name }) => `${name} joined`));
  }

  #answer(sql: string): object[] {
    this.onQuery(sql);
    if (sql.startsWith("WITH"))
      return this.tables
        .filter(({ oid }) => this.reasons.has(oid))
        .map(({ name, namespace, oid }) => ({ name, namespace, root: String(oid), reason: this.reasons.get(oid) }));
    if (!sql.startsWith("SELECT")) {
      this.statements.push(sql);
      for (const { name, oid } of this.tables)
        if (sql.includes(`ADD TABLE ONLY "s"."${name}"`)) this.unpublished.delete(oid);
      return [];
    }
    if (sql.includes("to_jsonb(p)"))
      return this.publication ? [{ facts: JSON.stringify(this.publication), xid: "1" }] : [];
    if (sql.includes("pg_publication_tables"))
      return this.tables
        .filter(({ oid, parent }) => parent === null && !this.unpublished.has(oid))
        .map(({ oid }) => ({ oid, filter: null, columns: JSON.stringify(this.columnList) }));
    if (sql.includes("AS tables")) {
      const only = /c\.oid = (\d+)$/.exec(sql)?.[1];
      const tables = this.tables.filter(({ oid }) => only === undefined || oid === Number(only));
      return [{ seen: `${this.nextXid}:${this.nextXid}:`, tables: JSON.stringify(tables) }];
    }
    if (sql.includes("pg_event_trigger")) return this.triggers.map((body) => ({ body }));
    return sql.includes("AS lsn") ? [{ lsn: "77" }] : [];
  }
}

/** A database whose first check is done. */
export async function watched(tables: CatalogTable[], settings?: Config, version?: number): Promise<WatchedDatabase> {
  const database = new WatchedDatabase(tables, settings, version);
  await database.watch.check();
  return database;
}
