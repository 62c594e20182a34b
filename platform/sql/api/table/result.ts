// The result of a query or statement, with its rows as objects.

import type { TimeZone } from "@blumfeld/core/java";
import type { AnyType } from "../../functions/user/data-types.ts";
import { dataTypeOf } from "../../functions/user/type-of.ts";
import { rowKindNames } from "../../operators/index.ts";
import type { Execution, ResultChange } from "../../session/execution.ts";
import type { ResultColumn } from "../../session/result.ts";
import { printedNull, printerOf } from "../../values/print.ts";
import { sessionZone } from "../../values/session-zone.ts";
import type { Row } from "../../values/value.ts";
import type { IsAny, RowOf } from "./types.ts";

/** How a row changes the result: it is inserted (+I), it is the old (-U) or the new row (+U) of an update, or it is deleted (-D). */
export type ChangeKind = "+I" | "-U" | "+U" | "-D";

// biome-ignore lint/suspicious/noExplicitAny: the columns of a statement that was given as a text have no known types.
export type ResultRow<C> = IsAny<C> extends true ? any : RowOf<C>;

export interface Change<C> {
  readonly kind: ChangeKind;
  readonly row: ResultRow<C>;
}

const pageRowsMax = 1_000;
const pageWaitMs = 1_000;

export class TableResult<C> {
  readonly #execution: Execution;
  readonly #types: readonly AnyType[];
  readonly #zone: TimeZone;

  /** @internal */
  constructor(execution: Execution, settings: ReadonlyMap<string, string>) {
    this.#execution = execution;
    this.#zone = sessionZone(settings);
    this.#types = execution.columns.map(({ type }) => dataTypeOf(type));
  }

  get columns(): readonly ResultColumn[] {
    return this.#execution.columns;
  }

  /** The id of the job that computes the rows or writes them; null if the statement needed none. */
  get jobId(): string | null {
    return this.#execution.jobId;
  }

  /**
   * Yields the rows as they are computed. If the caller leaves its loop early, the query ends. @throws TypeError if the query can change rows that it has sent
   * already: then use `changes`.
   */
  async *collect(): AsyncGenerator<ResultRow<C>, void, undefined> {
    if (this.#execution.hasChanges) {
      await this.close();
      throw new TypeError("the query changes rows that it has sent: take them with `changes`, or run it in batch mode");
    }
    for await (const { row } of this.changes()) yield row;
  }

  /** Yields all changes of the result, in their order. */
  async *changes(): AsyncGenerator<Change<C>, void, undefined> {
    for await (const { kind, row } of this.#pages()) yield { kind: rowKindNames[kind], row: this.#objectOf(row) };
  }

  async *#pages(): AsyncGenerator<ResultChange, void, undefined> {
    try {
      for (;;) {
        const page = await this.#execution.take(pageRowsMax, pageWaitMs);
        if (page === null) return;
        yield* page;
      }
    } finally {
      await this.close();
    }
  }

  /** Prints each change as a line, such as `+I[tea, 5.10]`. TIMESTAMP_LTZ values are shown in the session's time zone. */
  async print(write: (line: string) => void = console.log): Promise<void> {
    const printers = this.columns.map(({ type }) => printerOf(type, { zone: this.#zone, isResult: true }));
    for await (const { kind, row } of this.#pages()) {
      const values = row.map((value, index) => (value === null ? printedNull : printers[index]!(value)));
      write(`${rowKindNames[kind]}[${values.join(", ")}]`);
    }
  }

  /** Ends the query, if it still runs. */
  close(): Promise<void> {
    return this.#execution.close();
  }

  #objectOf(row: Row): ResultRow<C> {
    return Object.fromEntries(
      this.columns.map(({ name }, index) => [name, this.#types[index]!.toJs(row[index]!)]),
    ) as ResultRow<C>;
  }
}
