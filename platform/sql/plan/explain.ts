// The text of EXPLAIN: the steps of the physical plan, the last one first, with Flink's names.
import { isInsertOnly, type PhysicalNode } from "./physical/node.ts";

const modeOf = (node: PhysicalNode, sendsBefore: boolean): string => {
  if (node.name === "Sink") return "NONE";
  const { deletes, updates } = node.changes;
  return ["I", ...(updates ? (sendsBefore ? ["UB", "UA"] : ["UA"]) : []), ...(deletes ? ["D"] : [])].join(",");
};

/** The text of EXPLAIN for a plan. `sendsBefore`: whether the receiver of the result wants the old row of each update. */
export function explainPlan(root: PhysicalNode, isStreaming: boolean, sendsBefore: boolean): string {
  const lines: string[] = [];
  const visit = (node: PhysicalNode, isAsked: boolean, first: string, rest: string): void => {
    if (node.name === "") return visit(node.inputs[0]!, node.needsBefore(0, isAsked), first, rest);
    const details = node.details.map(([name, value]) => `${name}=[${value}]`);
    const table = node.source?.kind === "table" ? node.source.table : null;
    if (table?.applied) details.push(`appliedBy=[${table.primaryKey.map((at) => table.columns[at]!.name).join(", ")}]`);
    if (isStreaming) details.push(`changelogMode=[${modeOf(node, isAsked && !isInsertOnly(node.changes))}]`);
    lines.push(`${first}${node.name}(${details.join(", ")})`);
    for (const [at, input] of node.inputs.entries()) {
      const isLast = at === node.inputs.length - 1;
      visit(
        input,
        node.needsBefore(at, isAsked),
        `${rest}${isLast ? "+- " : ":- "}`,
        `${rest}${isLast ? "   " : ":  "}`,
      );
    }
  };
  visit(root, sendsBefore, "", "");
  return lines.join("\n");
}
