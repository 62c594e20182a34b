// What the functions that plan the steps of a query need. Each of these functions plans one kind of step.

import type { PlanContext } from "../base/context.ts";
import type { LogicalNode } from "../logical/node.ts";
import type { PhysicalNode } from "./node.ts";

export interface Planner {
  readonly context: PlanContext;
  readonly isStreaming: boolean;
  /** Whether some step of the query waits for watermarks. */
  readonly needsWatermarks: boolean;
  /** Whether the query has windows of event time. */
  readonly hasEventWindows: boolean;
  /** Plans one of the steps from which the current step gets its rows. */
  plan(node: LogicalNode): PhysicalNode;
}
