// Wraps each processor of a topology in an object of the program, for example to measure or trace it (KIP-1112).

import { Hold } from "../calls/hold.ts";
import type { Operator } from "../operators/index.ts";
import type { TaskContext } from "../task/context.ts";
import type { ProcessorDefinition } from "../topology/definition.ts";
import type { ProcessingContext, ProcessorRecord } from "./api.ts";
import { processingContext } from "./processing-context.ts";

/** A processor of the program, or an operation of the DSL. */
export interface WrappedProcessor {
  /** Called once, when the stores are ready and before the first record. */
  init(context: ProcessingContext): void;
  /** Called for each record. For a change of a table's row, the record's value is a `TableChange`. */
  process(record: ProcessorRecord<unknown, unknown>): void;
  /** Called when the task ends. */
  close(): void;
}

/**
 * Returns the object that runs instead of the processor with this name, and calls its methods:
 *
 * ```ts
 * const processorWrapper: ProcessorWrapper = (name, processor) => ({
 *   init: (context) => processor.init(context),
 *   process: (record) => traced(name, () => processor.process(record)),
 *   close: () => processor.close(),
 * });
 * ```
 */
export type ProcessorWrapper = (name: string, processor: WrappedProcessor) => WrappedProcessor;

/** The change of a table's row. Null stands for a row that does not exist. */
export class TableChange {
  readonly newValue: unknown;
  /** The value before the change. Null also if the next operation does not need it. */
  readonly oldValue: unknown;
  /** False if a versioned table already has a newer version of the row. */
  readonly isLatest: boolean;

  constructor(newValue: unknown, oldValue: unknown, isLatest: boolean) {
    this.newValue = newValue;
    this.oldValue = oldValue;
    this.isLatest = isLatest;
  }
}

export function wrappedNode(node: ProcessorDefinition, wrapper: ProcessorWrapper): ProcessorDefinition {
  return { ...node, create: (task) => wrapOperator(node.create(task), node, wrapper, task) };
}

/** Replaces the methods by which the operator gets its input. They call the program's object, and this calls the operator's own methods. */
function wrapOperator(
  operator: Operator,
  { name, stores }: ProcessorDefinition,
  wrapper: ProcessorWrapper,
  task: TaskContext,
): Operator {
  const begin = operator.begin.bind(operator);
  const end = operator.end.bind(operator);
  const onRecord = operator.onRecord.bind(operator);
  const onChange = operator.onChange.bind(operator);
  const outer = wrapper(name, {
    init: begin,
    process({ headers, key, timestamp, value }) {
      if (!(value instanceof TableChange)) return onRecord(key, value, timestamp, headers);
      onChange(key, value.newValue, value.oldValue, timestamp, headers, value.isLatest);
    },
    close: end,
  });
  operator.begin = () =>
    outer.init(processingContext({ operator, task, stores, punctuate: (now, punctuator) => punctuator(now) }));
  operator.end = () => outer.close();
  const hold = new Hold(task);
  const process = (record: ProcessorRecord<unknown, unknown>) =>
    hold.add(outer.process(record), "the processorWrapper", (error) =>
      task.onFailure(operator, error, record.key, record.value),
    );
  operator.onRecord = (key, value, timestamp, headers) => process({ key, value, timestamp, headers });
  operator.onChange = (key, value, old, timestamp, headers, isLatest) =>
    process({ key, value: new TableChange(value, old, isLatest), timestamp, headers });
  return operator;
}
