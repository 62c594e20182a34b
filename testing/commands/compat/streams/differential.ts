// npm run check -- compat streams-topologies: runs random topologies on this project's test driver and on that of Kafka
// Streams. Both must give the same records, stores and reads.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { differencesOfCase } from "@blumfeld/streams/test-support/differences-of-case.ts";
import type { GoldenCase } from "@blumfeld/streams/test-support/golden-case.ts";
import { goldenPath } from "../../../golden/index.ts";
import { cacheDir } from "../runner/cache.ts";
import { type Check, judge } from "../runner/checks.ts";
import { run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";

export const topologiesRun = "streams-topologies";

const dayMs = 86_400_000;
const stagesMax = 5;
const minutesMax = 30;

export async function runTopologies({ say }: { readonly say: (line: string) => void }): Promise<ClientReport> {
  const startedMs = performance.now();
  const folder = goldenPath("tools/streams-oracle");
  const report = (checks: readonly Check[]): ClientReport => {
    return { client: topologiesRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
  };
  // By default, the seed changes every day, so that other topologies are tested. The report contains the seed, with which the same topologies can be tested
  // again.
  const seed = Number(process.env.BLUMFELD_SEED ?? Math.floor(Date.now() / dayMs));
  const count = Number(process.env.COMPAT_TOPOLOGIES ?? 1000);
  const env = { STREAMS_ORACLE_BUILD: join(cacheDir, "streams-oracle"), PYTHONDONTWRITEBYTECODE: "1" };
  const work = mkdtempSync(join(tmpdir(), "blumfeld-topologies-"));
  const answers = join(work, "answers.jsonl");
  // Write the answers to a file, because Maven and Java also print to standard output.
  const command = `python3 '${folder}/generate.py' ${count} ${seed} ${stagesMax} | python3 '${folder}/oracle.py' run - >'${answers}'`;
  const result = await run("bash", ["-c", command], { deadlineMs: minutesMax * 60_000, env });
  const cases = readFileSync(answers, "utf8")
    .split("\n")
    .flatMap((line) => (line.trim() === "" ? [] : [JSON.parse(line) as GoldenCase]));
  rmSync(work, { recursive: true, force: true });
  let equal = 0;
  const checks: Check[] = [];
  for (const each of cases) {
    const parts = differencesOfCase(each);
    if (parts === null) continue;
    if (parts.length === 0) equal++;
    else checks.push({ name: each.name, ok: false, why: `${parts.join(", ")} differ (BLUMFELD_SEED=${seed})` });
  }
  say(`${topologiesRun}: ${equal} of ${cases.length} topologies from seed ${seed} agree`);
  const isWhole = cases.length === count;
  return report([
    ...checks,
    { name: "every topology has an answer", ok: isWhole, why: isWhole ? "" : result.output.slice(-500) },
    { name: "most topologies can be compared", ok: equal > count / 2, why: `only ${equal}` },
  ]);
}
