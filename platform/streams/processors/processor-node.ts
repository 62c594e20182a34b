// The node of a program's processor in a topology.
import { TopologyError } from "../errors.ts";
import type { ProcessorDefinition, TopologyDefinition } from "../topology/definition.ts";
import { type AnyProcessor, type ProcessorKind, ProcessorOperator } from "./processor-operator.ts";

export type AnyProcessorSupplier = () => AnyProcessor;

/** Makes the node of a processor. Stores may be connected to the node later: the processor uses those that are connected when a task begins. */
export function processorNode(
  topology: TopologyDefinition,
  name: string,
  parents: readonly string[],
  supplier: AnyProcessorSupplier,
  kind: ProcessorKind,
  stores: readonly string[] = [],
): ProcessorDefinition {
  const made = new WeakSet<AnyProcessor>();
  return {
    kind: "processor",
    name,
    parents,
    output: { changes: "append" },
    stores,
    create(context) {
      const processor = supplier();
      if (made.has(processor))
        throw new TopologyError(
          `the supplier of ${name} has returned the same processor twice: it must make a new one for each task`,
        );
      made.add(processor);
      const node = topology.nodes.get(name) as ProcessorDefinition;
      return new ProcessorOperator(processor, kind, node.stores, context);
    },
  };
}
