// Makes the physical plan: chooses the operators for each step of a logical plan.
import { spendSteps } from "../../operators/base/work-meter.ts";
import type { PlanContext } from "../base/context.ts";
import { columnsOf } from "../base/expression.ts";
import type { JoinNode, LogicalNode } from "../logical/node.ts";
import { hasNode } from "../logical/walk.ts";
import { planAggregate, planWindowAggregate, planWindowTable } from "./aggregate-steps.ts";
import { EqualSteps } from "./equal-steps.ts";
import { planJoin } from "./join-steps.ts";
import type { PhysicalNode } from "./node.ts";
import { planChangelog, planCorrelate, planMatch, planProcess } from "./other-steps.ts";
import { planOver } from "./over-steps.ts";
import type { Planner } from "./planner.ts";
import { planRank, planSort } from "./rank-steps.ts";
import { planCalc, planNormalize, planScan, planUnion, planValues, planWatermark } from "./simple-steps.ts";

/** Whether the conditions of a join use event times of both sides. */
function comparesTimes({ conditions, left, right }: JoinNode): boolean {
  const columns = [...left.columns, ...right.columns];
  const times = [...columnsOf(...conditions)].filter((index) => columns[index]!.time === "event");
  return times.some((index) => index < left.columns.length) && times.some((index) => index >= left.columns.length);
}

/** Whether the step waits for watermarks before it sends its results. */
function needsWatermark(node: LogicalNode): boolean {
  const isEvent = (index: number | undefined): boolean =>
    index !== undefined && "input" in node && node.input.columns[index]?.time === "event";
  switch (node.kind) {
    case "windowTable":
    case "windowAggregate":
      return isEvent(node.window.timeColumn);
    case "over":
    case "rank":
    case "match":
    case "sort":
      return isEvent(node.orderBy[0]?.index);
    case "join":
      return node.asOf !== null || comparesTimes(node);
    default:
      return node.kind === "process";
  }
}

/** Each node becomes an operator with its functions and its state. */
const stepsPerNode = 400;

export function planSteps(root: LogicalNode, context: PlanContext): PhysicalNode {
  const steps = new EqualSteps<PhysicalNode>();
  const plan = (node: LogicalNode): PhysicalNode => steps.get(node, () => planNode(node));
  const planner: Planner = {
    context,
    isStreaming: context.settings.isStreaming,
    needsWatermarks: hasNode(root, needsWatermark),
    hasEventWindows: hasNode(root, (node) => node.kind.startsWith("window") && needsWatermark(node)),
    plan,
  };
  function planNode(node: LogicalNode): PhysicalNode {
    spendSteps(stepsPerNode);
    switch (node.kind) {
      case "scan":
        return planScan(node, planner);
      case "values":
        return planValues(node);
      case "watermark":
        return planWatermark(node, planner);
      case "normalize":
        return planNormalize(node, planner);
      case "project":
      case "filter":
        return planCalc(node, planner);
      case "union":
        return planUnion(node, planner);
      case "aggregate":
        return planAggregate(node, planner);
      case "windowAggregate":
        return planWindowAggregate(node, planner);
      case "windowTable":
        return planWindowTable(node, planner);
      case "join":
        return planJoin(node, planner);
      case "over":
        return planOver(node, planner);
      case "rank":
        return planRank(node, planner);
      case "sort":
        return planSort(node, planner);
      case "correlate":
        return planCorrelate(node, planner);
      case "toChangelog":
      case "fromChangelog":
        return planChangelog(node, planner);
      case "process":
        return planProcess(node, planner);
      case "match":
        return planMatch(node, planner);
    }
  }
  return plan(root);
}
