// How `npm run check -- compat` runs Apache Kafka's own command line tools, in one JVM: on the running broker, and on its data directory once it has stopped.
import type { CompatClient } from "../runner/client.ts";
import { javaProgram } from "../runner/java.ts";

export const client: CompatClient = {
  name: "kafka-tools",
  codecs: [],
  omits: [],
  timestamps: true,
  phases: ["check", "dump"],
  deadlineMs: 240_000,
  isForOneNode: true,
  prepare: () => javaProgram(["kafka-tools", "java"], "ToolsMain"),
};
