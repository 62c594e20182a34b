// Records for no topic, which only make the worker store how far the connector has read the database's log.
import type { Position, SourceRecord } from "@blumfeld/connect";

export function positionRecord({ partition }: { readonly partition: Position }, offset: Position): SourceRecord {
  return {
    topic: "",
    partition: null,
    timestamp: null,
    keySchema: null,
    key: null,
    valueSchema: null,
    value: null,
    headers: [],
    sourcePartition: partition,
    sourceOffset: offset,
    isOffsetOnly: true,
  };
}
