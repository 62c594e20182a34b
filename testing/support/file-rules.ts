// Lets a test on any system run the code for another system's files.
import { type FileRules, fileRulesOf } from "@blumfeld/host/system";
import { onTestFinished } from "vitest";

/** Replaces rules of this system until the test ends. */
export function useFileRules(changes: Partial<FileRules>): void {
  const rules = fileRulesOf();
  const before = { ...rules };
  Object.assign(rules, changes);
  onTestFinished(() => void Object.assign(rules, before));
}
