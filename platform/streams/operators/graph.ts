// The graph of a Streams task: its nodes, and what each of them sends. `connectGraph` makes the operators and connects
// them.
import type { Operator, OperatorHost } from "./operator.ts";

/**
 * Which kinds of changes a node sends. The signs are those of SQL's changelogs: +I is an inserted row, −U and +U are the old and the new row of an update, −D
 * is a deleted row.
 *
 * - "append": only +I. Each record stands for itself.
 * - "upsert": +I, +U and −D. The key says which row has changed, and the old row is not sent.
 * - "retract": +I, −U with +U, and −D: each change also has the old value, so that an aggregate over other keys can subtract it.
 */
export type ChangelogMode = "append" | "upsert" | "retract";

/** What a node sends to the nodes after it. */
export interface NodeOutput {
  readonly changes: ChangelogMode;
}

export interface GraphNode<Context> {
  readonly name: string;
  /** The names of the nodes that this node gets its input from. They stand before it in the list of nodes. */
  readonly parents: readonly string[];
  /** The kind of changes that this node needs as its input (see `ChangelogMode`). A node that needs "upsert" also takes "retract". Default: "append". */
  readonly needs?: ChangelogMode;
  /** What the node sends to the nodes after it. Null: it sends nothing, as a sink does. */
  readonly output: NodeOutput | null;
  /** Makes the node's operator. Called for each task, because each task has its own operators. */
  create(context: Context): Operator;
}

/**
 * Makes the operator of each node. Each operator sends its output to the operators of all nodes that have its node among their `parents`, in the order of
 * `nodes`. Returns the operators by the names of their nodes.
 */
export function connectGraph<Context>(
  nodes: readonly GraphNode<Context>[],
  context: Context,
  host: OperatorHost,
): Map<string, Operator> {
  const operators = new Map<string, Operator>();
  const outputs = new Map<string, Operator[]>();
  const sent = new Map<string, NodeOutput | null>();
  for (const node of nodes) {
    const operator = node.create(context);
    for (const parent of node.parents) {
      checkInput(node, parent, sent.get(parent));
      outputs.get(parent)!.push(operator);
    }
    operators.set(node.name, operator);
    outputs.set(node.name, []);
    sent.set(node.name, node.output);
  }
  for (const [name, operator] of operators) operator.connect(name, outputs.get(name)!, host);
  return operators;
}

function checkInput(
  { name, needs = "append" }: GraphNode<never>,
  parent: string,
  input: NodeOutput | null | undefined,
): void {
  if (input === undefined) throw new Error(`${name} gets its input from ${parent}, which does not stand before it`);
  if (input === null) throw new Error(`${name} gets its input from ${parent}, which sends nothing`);
  const { changes } = input;
  if (changes === needs || (needs === "upsert" && changes === "retract")) return;
  throw new Error(`${name} needs input of the mode "${needs}", but ${parent} sends "${changes}"`);
}
