// Sends random records through random joins and aggregates of Streams. The exit code is 0 only if each result equals a
// plain computation.
import { isDeepStrictEqual } from "node:util";
import { runRandom } from "@blumfeld/streams/test-support/random-run.ts";
import { readCommandLine } from "../../support/command-line.ts";

const usage = `npm run check -- streams-tables
  --count N    programs to run (default 20,000)
  --seed N     of the first program; each further one has the next (1). With --count 1, its input is printed
  --as-java    switches off all differences from Kafka Streams, which shows the faults that they correct
`;

const { values } = readCommandLine(usage, {
  options: {
    count: { type: "string", default: "20000" },
    seed: { type: "string", default: "1" },
    "as-java": { type: "boolean", default: false },
  },
});
const [first, count] = [Number(values.seed), Number(values.count)];
const shownMax = 30;
let wrongCount = 0;
for (let seed = first; seed < first + count; seed++) {
  const { expected, found, inputs, program } = await runRandom(seed, values["as-java"] ? "none" : undefined);
  if (count === 1) for (const { key, time, topic, value } of inputs) console.log(`${topic} ${key}=${value} at ${time}`);
  if (isDeepStrictEqual(found, expected) || ++wrongCount > shownMax) continue;
  const only = (one: readonly string[], other: readonly string[]) => one.filter((each) => !other.includes(each));
  console.log(`seed ${seed}: ${program}\n  missing: ${only(expected, found)}\n  wrong: ${only(found, expected)}`);
}
console.log(`${count} programs from seed ${first}, ${wrongCount} wrong`);
process.exitCode = count >= 1 && wrongCount === 0 ? 0 : 1;
