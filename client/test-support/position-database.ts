// A model of the tables of `run` with a database, for one group and one position. It recognizes statements by their
// first words; the SQL itself is tested against PostgreSQL in the system tests.
import type { Database } from "../database/database.ts";

export interface ModelTables {
  /** The numbers are strings, as `pg` returns them for bigint columns. */
  position: { id: string; place: string; epoch: string; version: string } | null;
  /** The number of deliveries, by the columns of the primary key. */
  readonly failures: Record<string, number>;
  /** The user's own table. */
  readonly handled: number[];
}

export const sqlError = (code: string): Error => Object.assign(new Error(`state ${code}`), { severity: "ERROR", code });

export class PositionDatabase implements Database<ModelTables> {
  committed: ModelTables = { position: null, failures: {}, handled: [] };
  readonly statements: string[] = [];
  readonly prunedBefore: string[] = [];
  readonly #faults: (readonly [string, Error])[] = [];

  /** Makes the next statement that begins with these words fail. COMMIT fails after it has taken effect. */
  fail(words: string, error: Error): void {
    this.#faults.push([words, error]);
  }

  /** Changes the position, as another member would. */
  store(offset: number, id = "present", epoch = 3): void {
    const version = Number(this.committed.position?.version ?? 0) + 1;
    this.committed.position = { id, place: `${offset}`, epoch: `${epoch}`, version: `${version}` };
  }

  async transaction<Result>(work: (tables: ModelTables) => Promise<Result>): Promise<Result> {
    const tables = structuredClone(this.committed);
    const result = await work(tables);
    this.committed = tables;
    this.#execute("COMMIT");
    return result;
  }

  async query(tables: ModelTables, text: string, values: readonly (string | null)[]): Promise<unknown[]> {
    if (text.includes("idle_in_transaction_session_timeout")) return [];
    this.#execute(text);
    const [id, place, epoch, from, version] = values.slice(3) as [string, string, string, string, string];
    const key = values.join(" ");
    if (text.startsWith("SELECT topic_id")) return tables.position === null ? [] : [tables.position];
    if (text.startsWith("INSERT INTO blumfeld_positions")) tables.position ??= { id, place, epoch, version: "0" };
    if (text.startsWith("UPDATE blumfeld_positions")) {
      const { position } = this.committed;
      if (position?.place !== from || position.version !== version) return [];
      tables.position = { id, place, epoch, version: `${Number(version) + 1}` };
      return [{}];
    }
    if (text.startsWith("INSERT INTO blumfeld_failures")) tables.failures[key] ??= 0;
    if (text.startsWith("UPDATE blumfeld_failures") && key in tables.failures) {
      tables.failures[key] = tables.failures[key]! + 1;
      return [{ deliveries: tables.failures[key] }];
    }
    if (text.startsWith("DELETE")) this.prunedBefore.push(key);
    return [];
  }

  #execute(text: string): void {
    this.statements.push(text);
    const [fault] = this.#faults;
    if (fault !== undefined && text.startsWith(fault[0])) throw this.#faults.shift()![1];
  }
}
