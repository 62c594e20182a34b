// The parts of a table for programs that write its topic without following it. This entry does not load HTTP.
export { ensureCompactedTopic } from "./compacted-topic.ts";
export { possibleReplicas } from "./replicas.ts";
export { TableWriter } from "./table-writer.ts";
