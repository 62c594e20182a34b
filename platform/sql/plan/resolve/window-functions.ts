// Resolves TUMBLE, HOP, CUMULATE and SESSION as functions of a table in FROM.
import { SqlError } from "../../errors.ts";
import type { PlacedCall } from "../../syntax/tree.ts";
import { isTimestamp } from "../../types/index.ts";
import { makeWindowTable } from "../logical/make.ts";
import type { LogicalNode, WindowSpec } from "../logical/node.ts";
import { type Arguments, describedColumn, namedArguments, tableArgument } from "./arguments.ts";
import { intervalMsOf } from "./constants.ts";
import type { Environment } from "./environment.ts";

const parameters: Readonly<Record<string, readonly string[]>> = {
  TUMBLE: ["DATA", "TIMECOL", "SIZE", "OFFSET"],
  HOP: ["DATA", "TIMECOL", "SLIDE", "SIZE", "OFFSET"],
  CUMULATE: ["DATA", "TIMECOL", "STEP", "SIZE", "OFFSET"],
  SESSION: ["DATA", "TIMECOL", "GAP"],
};

export const windowFunctions: ReadonlySet<string> = new Set(Object.keys(parameters));

export function resolveWindowFunction(name: string, call: PlacedCall, environment: Environment): LogicalNode {
  const args = namedArguments(call, parameters[name]!);
  const kind = name as WindowSpec["kind"];
  const data = args.get("DATA");
  const time = args.get("TIMECOL");
  if (data === undefined || time === undefined)
    throw new SqlError("validate", `${name} takes a table and DESCRIPTOR(time column) first`, call.at);
  const { node, partitionBy } = tableArgument(data, environment);
  if (partitionBy.length > 0 && kind !== "SESSION")
    throw new SqlError("validate", `only SESSION takes PARTITION BY: add the columns to GROUP BY`, call.at);
  const timeColumn = describedColumn(time, node);
  const column = node.columns[timeColumn]!;
  if (!isTimestamp(column.type))
    throw new SqlError("validate", `${name} needs a timestamp, and ${column.name} is ${column.type.kind}`, time.at);
  if (environment.context.settings.isStreaming && column.time === null)
    throw new SqlError(
      "plan",
      `${column.name} is not a time attribute: use the column with the WATERMARK, or window_time of another window`,
      time.at,
    );
  return makeWindowTable(node, { kind, timeColumn, partitionBy, ...sizesOf(kind, args, call, environment) });
}

function sizesOf(
  kind: WindowSpec["kind"],
  args: Arguments,
  call: PlacedCall,
  { context }: Environment,
): Pick<WindowSpec, "sizeMs" | "stepMs" | "offsetMs"> {
  const interval = (name: string): number => {
    const node = args.get(name);
    if (node === undefined)
      throw new SqlError("validate", `${kind} needs its ${name.toLowerCase()}, such as INTERVAL '5' MINUTE`, call.at);
    const ms = intervalMsOf(node, `the ${name.toLowerCase()} of ${kind}`, context);
    if (ms > 0) return ms;
    throw new SqlError("plan", `the ${name.toLowerCase()} of ${kind} must be above 0`, node.at);
  };
  const sizeMs = interval(kind === "SESSION" ? "GAP" : "SIZE");
  const stepMs = kind === "HOP" ? interval("SLIDE") : kind === "CUMULATE" ? interval("STEP") : sizeMs;
  const offset = args.get("OFFSET");
  const offsetMs = offset === undefined ? 0 : intervalMsOf(offset, "the offset", context);
  if (kind === "TUMBLE" && Math.abs(offsetMs) >= sizeMs)
    throw new SqlError("plan", "the offset of TUMBLE must be less than its size", offset!.at);
  return { sizeMs, stepMs, offsetMs };
}
