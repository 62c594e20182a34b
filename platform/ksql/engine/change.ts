// What preparing a statement needs, and what it gives.
import type { Properties } from "../base/query-settings.ts";
import type { Catalog } from "../catalog/catalog.ts";
import type { Command } from "../catalog/command.ts";
import type { PlanEnvironment } from "../plan/index.ts";
import type { Draft, Effects } from "./cluster.ts";

export interface StatementEnvironment extends PlanEnvironment {
  readonly catalog: Catalog;
  readonly draft: Draft;
  /** The server's own values of the query settings, and what the request has changed. `settings` has both. */
  readonly defaults: Properties;
  readonly properties: Properties;
  /** The number in the id of a query that the statement starts. It must never be used twice. */
  readonly queryNumber: number;
}

export interface Change {
  /** ksqlDB's id of the command, such as stream/`ORDERS`/create. */
  readonly id: string;
  /** Null: there is nothing to do, because of IF EXISTS or IF NOT EXISTS. */
  readonly command: Command | null;
  /** What has happened, for the user. */
  readonly message: string;
  readonly effects: Effects;
}
