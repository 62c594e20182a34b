// Keeps a statement in batch mode from waiting for the end of a table that has none.

import type { CatalogTable } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import { rowKinds } from "../operators/index.ts";
import type { PlanContext } from "./base/context.ts";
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
    // The right side of a lookup join is asked for single rows, and is not read.
    const inputs = step.kind === "join" && step.asOf !== null ? [step.left] : inputsOf(step);
    const scan = inputs.map(endlessScan).find((each) => each !== null) ?? null;
    if (scan === null) return null;
    if (blocking.has(step.kind) || (step.kind === "sort" && step.orderBy.length > 0)) throw endless(scan);
    return step.kind === "sort" && Number.isFinite(step.limit) ? null : scan;
  };
  const scan = endlessScan(node);
  if (scan !== null && use === "query") throw endless(scan);
}

const endless = ({ at, table }: Scan): SqlError =>
  new SqlError(
    "plan",
    `the table ${table.path[2]} has no end, so in batch mode this statement would never finish: read it with LIMIT, bound it by its options, or set 'execution.runtime-mode' = 'streaming'`,
    at,
  );
