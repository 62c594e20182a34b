// How `npm run check -- compat` runs Apache Kafka's own Java clients: a producer, a consumer with assigned partitions, and the admin client.
import { allCodecs, type CompatClient } from "../runner/client.ts";
import { javaProgram } from "../runner/java.ts";

export const client: CompatClient = {
  name: "java",
  codecs: allCodecs,
  omits: [],
  timestamps: true,
  phases: ["check", "read"],
  deadlineMs: 180_000,
  prepare: () => javaProgram(["java"], "Main"),
};
