// Finds the calls of `rareBranch` in the product's source, so that a run knows which branches it has not reached.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { filesBelow } from "../../support/project-files.ts";
import { projectDir } from "../compat/runner/cache.ts";

const productFolders = ["core", "broker", "client", "platform"];
const isSource = (file: string): boolean => /\/[^./]+\.ts$/.test(file) && !file.includes("/generated/");
const call = /\brareBranch\(\s*"([\w-]+)",\s*"([^"]+)",?\s*\)/g;

/** The branches that this check has to reach, each as `CHECK: DESCRIPTION`. */
export function rareBranchesOf(checkName: string): string[] {
  const sources = productFolders.flatMap((folder) => filesBelow(join(projectDir, folder))).filter(isSource);
  const calls = sources.flatMap((file) => [...readFileSync(file, "utf8").matchAll(call)]);
  const own = calls.filter(([, check]) => check === checkName);
  return [...new Set(own.map(([, check, description]) => `${check}: ${description}`))];
}
