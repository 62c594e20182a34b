// Handles the operations that create a stream or a table from topics, in golden cases (tests whose results were recorded from Kafka Streams). These operations
// do not need the result of an earlier operation.
import type { ConsumedRecord } from "../../topology/extractors.ts";
import { type Expression, evaluate, variables } from "./expressions.ts";
import { type Handler, type Operation, serdesOf, typesOf } from "./operations.ts";
import { materialized } from "./table-operations.ts";

const operations: Readonly<Record<string, Handler<unknown>>> = {
  stream(operation, _from, { builder, topics }) {
    const { pattern, topic } = operation as { readonly pattern?: string; readonly topic?: string | readonly string[] };
    const names = pattern === undefined ? [topic!].flat() : [pattern];
    for (const name of names) if (!topics.has(name)) topics.set(name, typesOf(operation));
    return builder.stream(pattern === undefined ? names : new RegExp(pattern), consumed(operation));
  },
  table(operation, _from, { builder, topics }) {
    const topic = operation.topic as string;
    if (!topics.has(topic)) topics.set(topic, typesOf(operation));
    return builder.table(topic, { ...consumed(operation), ...materialized(operation) });
  },
  globalTable(operation, _from, { builder, topics }) {
    const topic = operation.topic as string;
    if (!topics.has(topic)) topics.set(topic, typesOf(operation));
    return builder.globalTable(topic, { ...consumed(operation), ...materialized(operation) });
  },
};

export function sourceOperations(): typeof operations {
  return operations;
}

function consumed(operation: Operation) {
  const time = operation.time as Expression | undefined;
  const { name } = operation;
  if (time === undefined) return { ...serdesOf(operation), name };
  const timestampExtractor = ({ key, timestamp, value }: ConsumedRecord<unknown, unknown>, partitionTime: number) =>
    evaluate(time, variables({ k: key, v: value, t: timestamp, partitionTime })) as number;
  return { ...serdesOf(operation), name, timestampExtractor };
}
