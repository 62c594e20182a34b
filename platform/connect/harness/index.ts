export { MemoryNoticeBoard } from "@blumfeld/service/notices";
export { runTransform, startConverter } from "./run-conversion.ts";
export { runSink, type SinkRun, type SinkRunOptions, type TestedRecord } from "./run-sink.ts";
export { runSource, type SourceRun, type SourceRunOptions } from "./run-source.ts";
export type { LoggedLine } from "./test-logger.ts";
