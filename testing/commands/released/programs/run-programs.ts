// Runs the programs of a release with that release, which shows that they are correct, and then with the current build.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "@blumfeld/core/base";
import { projectDir } from "../../compat/runner/cache.ts";
import type { Outcome } from "../broker.ts";
import { differencesOf } from "../differences.ts";
import { Site } from "../platform/site.ts";
import { programs } from "./list.ts";
import { emptyPlan } from "./plan.ts";

export async function runPrograms(format: number, release: string, root: string): Promise<Outcome> {
  const chosen = programs.filter((program) => program.format === format);
  const wrong: string[] = [];
  for (const [which, build] of Object.entries({ release, current: projectDir })) {
    mkdirSync(join(root, which));
    await using site = await Site.prepare(join(root, which), emptyPlan);
    try {
      await site.nodes.format(build);
      await site.startBroker(build);
      for (const { name, run, wanted } of chosen) {
        const results = await run(site).catch((error: unknown) => [errorMessage(error)]);
        wrong.push(...differencesOf(wanted, results).map((text) => `${which}: ${name}: ${text}`));
      }
    } finally {
      await site.stop("by kill -9");
    }
  }
  return { lineCount: chosen.flatMap(({ wanted }) => wanted).length, wrong };
}
