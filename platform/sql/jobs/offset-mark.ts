// A job with state marks the offsets that it commits to a table's group. If a new job for the same tables began there,
// it would replace complete results with those of the remaining input.
import { createHash } from "node:crypto";
import { commitMetadataText } from "@blumfeld/core/model";
import type { OffsetMark } from "../connectors/connector.ts";
import type { JobSettings } from "./job-settings.ts";
import type { RunnablePlan } from "./runnable-plan.ts";

/** The steps whose results depend on earlier rows. */
const remembering = /^(?!Lookup)\w*(Aggregate|Join|Rank|Deduplicate|Match|Sort)/;

/** Undefined for a query, and for a job whose results need no earlier rows. */
export function offsetMarkOf(
  { shapes = [], sinks }: Pick<RunnablePlan, "shapes" | "sinks">,
  { ignoresUnclaimedState, isBatch }: Pick<JobSettings, "ignoresUnclaimedState" | "isBatch">,
): OffsetMark | undefined {
  const tables = sinks.flatMap(({ table }) => (table === null ? [] : table.path.join(".")));
  if (isBatch === true || tables.length === 0 || !shapes.some(({ title }) => remembering.test(title))) return undefined;
  const hash = createHash("sha256").update(JSON.stringify(tables.sort())).digest("hex");
  const text = commitMetadataText({ kind: "sqlState", hash: hash.slice(0, 16) });
  return { text, isBinding: ignoresUnclaimedState !== true };
}
