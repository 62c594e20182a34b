// Keeps a statement in batch mode from waiting for the end of a table that has none.

import type { CatalogTable } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import { rowKinds } from "../operators/index.ts";
import type { PlanContext } from "./base/context.ts";
import { areUpserts } from "./base/upserts.ts";
import type { LogicalNode } from "./logical/node.ts";
import { inputsOf } from "./logical/walk.ts";

type Scan = Extract<LogicalNode, { kind: "scan" }>;

/** In batch mode, these steps send nothing before their input has ended. */
const blocking: ReadonlySet<LogicalNode["kind"]> = new Set(["aggregate", "windowAggregate", "over", "match", "rank"]);

/** For a query in batch mode, a Kafka table ends with the records that its topics have at the start. */
export function withBoundedTopics(context: PlanContext): PlanContext {
  if (context.settings.isStreaming) return context;
  const bounded = new Map<CatalogTable, CatalogTable>();
  const find: PlanContext["tables"]["find"] = (path) => {
    const found = context.tables.find(path);
    const table = found?.table;
    if (found === null || table?.kind !== "table" || !readsExistingRecords(table)) return found;
    const options = new Map([["scan.bounded.mode", "latest-offset"], ...table.options]);
    if (!bounded.has(table)) bounded.set(table, { ...table, options });
    return { ...found, table: bounded.get(table)! };
  };
  return { ...context, tables: { find } };
}

const readsExistingRecords = ({ options }: CatalogTable): boolean =>
  /^(upsert-)?kafka$/.test(options.get("connector") ?? "") && options.get("scan.startup.mode") !== "latest-offset";

/** Throws if a batch query would never end, or if a batch INSERT would never write a row. */
export function refuseEndlessBatch(node: LogicalNode, context: PlanContext, use: "query" | "insert"): void {
  if (context.settings.isStreaming) return;
  const endlessScan = (step: LogicalNode): Scan | null => {
    if (step.kind === "scan") {
      const { isBounded, sends } = context.abilities(step.table);
      // Of a table with changes, only the final rows are sent.
      if (!isBounded && sends?.includes(rowKinds.updateBefore)) throw endless(step);
      return isBounded ? null : step;
    }
    const scan =
      readInputsOf(step)
        .map(endlessScan)
        .find((each) => each !== null) ?? null;
    if (scan === null) return null;
    if (blocking.has(step.kind) || (step.kind === "sort" && step.orderBy.length > 0)) throw endless(scan);
    if (step.kind !== "sort" || !Number.isFinite(step.limit)) return scan;
    // A later record may replace or delete any row that a LIMIT has taken.
    const upserts = endlessUpserts(step, context);
    if (upserts !== null) throw endless(upserts);
    return null;
  };
  const scan = endlessScan(node);
  if (scan !== null && use === "query") throw endless(scan);
}

/** The right side of a lookup join is asked for single rows, and is not read. */
const readInputsOf = (step: LogicalNode): readonly LogicalNode[] =>
  step.kind === "join" && step.asOf !== null ? [step.left] : inputsOf(step);

/** Finds a table with upserts that the query reads, and that has no end. */
export function endlessUpserts(step: LogicalNode, context: PlanContext): Scan | null {
  if (step.kind !== "scan")
    return readInputsOf(step).flatMap((input) => endlessUpserts(input, context) ?? [])[0] ?? null;
  const { isBounded, sends } = context.abilities(step.table);
  return !isBounded && areUpserts(sends!) ? step : null;
}

const endless = ({ at, table }: Scan): SqlError =>
  new SqlError(
    "plan",
    `the table ${table.path[2]} has no end, so in batch mode this statement would never finish: read it with LIMIT if it has only inserts, bound it by its options, or set 'execution.runtime-mode' = 'streaming'`,
    at,
  );
