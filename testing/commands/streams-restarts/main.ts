// Runs the golden cases of Streams on disk, with restarts and with the cache. The exit code is 0 only if each run has the
// results of a plain one.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import type { GoldenCase } from "@blumfeld/streams/test-support/golden-case.ts";
import { compareWays } from "@blumfeld/streams/test-support/other-runs.ts";
import { goldenObjects } from "../../golden/index.ts";
import { readCommandLine } from "../../support/command-line.ts";

const usage = `npm run check -- streams-restarts
  --share FRACTION   of the cases to run (default 1)
  --seed N           chooses them (1)
  --only PATTERN     runs the cases whose names match, and prints both outcomes if they differ
  --memory-disk      keeps the files in memory, which is faster
`;

const { values } = readCommandLine(usage, {
  options: {
    share: { type: "string", default: "1" },
    seed: { type: "string", default: "1" },
    only: { type: "string" },
    "memory-disk": { type: "boolean", default: false },
  },
});
const random = seededRandom(Number(values.seed));
const cases = ["cases", "generated", "wire"]
  .flatMap((name) => goldenObjects<GoldenCase>(`streams/${name}.jsonl`))
  .filter(({ name }) => random.fraction() < Number(values.share) && new RegExp(values.only ?? "").test(name));
const counts = new Map<string, number>();
let differenceCount = 0;
for (const each of cases) {
  const stateDirectory = mkdtempSync(join(tmpdir(), "blumfeld-restarts-"));
  try {
    const disk = values["memory-disk"] ? new MemoryDisk() : undefined;
    for (const { difference, exemption, way } of await compareWays(each, { stateDirectory, disk })) {
      const line = `${way}: ${exemption === null ? (difference === null ? "same" : "DIFFERENT") : `different by design, ${exemption}`}`;
      counts.set(line, (counts.get(line) ?? 0) + 1);
      if (difference === null) continue;
      differenceCount++;
      process.stdout.write(`${each.name} differs: ${way}\n`);
      if (values.only !== undefined) process.stdout.write(`${JSON.stringify(difference)}\n`);
    }
  } finally {
    rmSync(stateDirectory, { recursive: true, force: true });
  }
}
for (const line of [...counts.keys()].sort()) process.stdout.write(`${String(counts.get(line)).padStart(6)} ${line}\n`);
process.stdout.write(`${cases.length} cases, ${differenceCount} differences, seed ${values.seed}\n`);
process.exitCode = cases.length > 0 && differenceCount === 0 ? 0 : 1;
