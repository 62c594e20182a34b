// Sends random records through random joins and aggregates of Streams. The result must equal a plain computation.
import { isDeepStrictEqual } from "node:util";
import { runRandom } from "@blumfeld/streams/test-support/random-run.ts";
import type { SeedOutcome } from "../seeded/checks.ts";

/** With STREAMS_AS_JAVA=1 all differences from Kafka Streams are off, which shows the faults that they correct. */
const differences = process.env.STREAMS_AS_JAVA === "1" ? "none" : undefined;

const onlyIn = (one: readonly string[], other: readonly string[]) => one.filter((each) => !other.includes(each));

export async function runStreamsSeed(seed: number): Promise<SeedOutcome> {
  const { expected, found, inputs, program } = await runRandom(seed, differences);
  const trace = inputs.map(({ key, time, topic, value }) => `${topic} ${key}=${value} at ${time}`).join("\n");
  if (isDeepStrictEqual(found, expected)) return { failure: null, trace };
  return { failure: `${program}\n  missing: ${onlyIn(expected, found)}\n  wrong: ${onlyIn(found, expected)}`, trace };
}
