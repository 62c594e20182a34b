// npm run check -- compat kafkajs-programs: runs each program of programs/ twice, unchanged, side by side: with
// kafkajs, and with @blumfeld/kafkajs installed under that name. Both must report the same.
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bundle } from "../../../../tools/package/bundle.ts";
import { publishedPackages } from "../../../../tools/package/packages.ts";
import { startTarget, type Target } from "../runner/broker.ts";
import { compatDir, projectDir } from "../runner/cache.ts";
import { type Check, judge } from "../runner/checks.ts";
import { npmProgram } from "../runner/npm.ts";
import { type CommandResult, run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";

export const kafkajsProgramsRun = "kafkajs-programs";
const programMsMax = 180_000;
const programsDir = join(compatDir, kafkajsProgramsRun, "programs");

export async function runKafkajsPrograms(options: {
  readonly target: Target | { readonly kind: "bootstrap"; readonly bootstrap: string };
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const { say, target, verbose } = options;
  const theirs = await npmProgram(kafkajsProgramsRun, { kafkajs: "2.2.4" });
  const ours = await folderWithOurs();
  const programs = readdirSync(programsDir).sort();
  for (const name of programs)
    for (const folder of [theirs, ours]) copyFileSync(join(programsDir, name), join(folder, name));
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-kafkajs-"));
  const broker = target.kind === "bootstrap" ? null : await startTarget(target, join(workDir, "data"), quickGroups);
  const checks: Check[] = [];
  try {
    const env = {
      BOOTSTRAP_SERVERS: broker?.bootstrap ?? (target as { readonly bootstrap: string }).bootstrap,
      KAFKAJS_NO_PARTITIONER_WARNING: "1",
    };
    for (const name of programs) {
      const [expected, found] = await Promise.all(
        [theirs, ours].map((cwd) => run(process.execPath, [name], { cwd, env, deadlineMs: programMsMax })),
      );
      const why = differenceOf(expected!, found!);
      if (verbose) say(`${name}\n${found!.output}`);
      if (why !== "") say(`FAIL ${name}: ${why}`);
      checks.push({ name: name.replace(/\.[cm]js$/, ""), ok: why === "", why });
    }
  } finally {
    await broker?.stop();
    rmSync(workDir, { recursive: true, force: true });
    rmSync(ours, { recursive: true, force: true });
  }
  return { client: kafkajsProgramsRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

const quickGroups = { "group.initial.rebalance.delay.ms": 0 };

/** A folder with @blumfeld/kafkajs under the name kafkajs. It is inside the project, where Node.js finds the package's native parts. */
async function folderWithOurs(): Promise<string> {
  const parent = join(compatDir, ".work");
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "kafkajs-ours-"));
  const target = join(folder, "node_modules", "kafkajs");
  await bundle(projectDir, publishedPackages.find(({ name }) => name === "@blumfeld/kafkajs")!, target);
  writeFileSync(join(target, "package.json"), '{ "name": "kafkajs", "main": "./lib/index.cjs" }\n');
  copyFileSync(join(compatDir, kafkajsProgramsRun, "seen.mjs"), join(folder, "seen.mjs"));
  return folder;
}

/** Compares the reports of the two programs. Returns an empty string if both programs succeeded and reported the same. */
function differenceOf(expected: CommandResult, found: CommandResult): string {
  for (const [who, { code, output, timedOut }] of [
    ["kafkajs", expected],
    ["ours", found],
  ] as const)
    if (code !== 0)
      return `${who} ${timedOut ? "reached its deadline" : `ended with code ${code}`}: ${output.slice(-800)}`;
  const [theirs, ours] = [expected, found].map(({ output }) =>
    output.split("\n").filter((line) => line.startsWith("saw ")),
  );
  if (theirs!.length === 0) return "nothing was seen";
  const at = theirs!.findIndex((line, index) => line !== ours![index]);
  if (at < 0 && theirs!.length === ours!.length) return "";
  const place = at < 0 ? theirs!.length : at;
  return `kafkajs ${theirs![place] ?? "ends"}; ours ${ours![place] ?? "ends"}`;
}
