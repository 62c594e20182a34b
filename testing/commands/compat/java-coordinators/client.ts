// How `npm run check -- compat` tests what coordinators do for Apache Kafka's Java clients: consumer groups of both
// protocols, transactions and share groups. One Java program runs under three names, so that each of these can be
// tested alone.
import type { CompatClient } from "../runner/client.ts";
import { javaProgram } from "../runner/java.ts";

export const clients: readonly CompatClient[] = ["groups", "transactions", "share-groups"].map((area) => ({
  name: `java-${area}`,
  folder: "java-coordinators",
  codecs: [],
  omits: [],
  timestamps: true,
  phases: ["check"],
  deadlineMs: 180_000,
  async prepare() {
    const program = await javaProgram(["java-coordinators", "java"], "CoordinatorsMain");
    return { ...program, args: [...program.args, area] };
  },
}));
