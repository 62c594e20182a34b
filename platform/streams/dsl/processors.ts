// What `KStream.process` and `KStream.processValues` have in common.

import { checkedName } from "../names.ts";
import { checkOptions } from "../option-checks.ts";
import type { Plan, PlanNode } from "../plan/plan.ts";
import { ProgramProcessor } from "../plan/processors.ts";
import type { AnyProcessorSupplier } from "../processors/processor-node.ts";
import type { StoreBuilder } from "../processors/store-builder.ts";
import type { StateStore } from "../stores/api.ts";
import type { Named } from "./options.ts";

export interface ProcessorOptions extends Named {
  /**
   * The stores that the processor uses. A builder adds its store to the program; a name stands for a store that was added with `addStateStore`, or for that of
   * a table.
   */
  readonly stores?: readonly (StoreBuilder<StateStore> | string)[];
}

export function addProcessor(
  plan: Plan,
  parent: PlanNode,
  supplier: AnyProcessorSupplier,
  hasFixedKeys: boolean,
  options: ProcessorOptions,
): PlanNode {
  checkOptions(hasFixedKeys ? "processValues" : "process", options, ["name", "stores"]);
  const { name: own, stores = [] } = options;
  const prefix = hasFixedKeys ? "KSTREAM-PROCESSVALUES-" : "KSTREAM-PROCESSOR-";
  // Generated names are numbered. Unlike other operations, a processor to which the program has given a name uses up no number.
  const name = own === undefined ? plan.newName(prefix) : checkedName(own);
  return plan.add(new ProgramProcessor(name, parent, supplier, hasFixedKeys, stores, plan.unknownChange));
}
