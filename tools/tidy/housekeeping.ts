// The lint rule that every periodic check follows the pace of housekeeping, so that tests see it run.
import { housekeepingSettings } from "@blumfeld/core/model/settings";
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";
import { otherConstants, otherSettings } from "./other-intervals.ts";

const serverCode = /^(core|host|broker|platform|apps\/server|apps\/console\/service)\//;
const constant = /^(\/\*\*(?:[^*]|\*(?!\/))*\*\/\n)?(?:export )?const (\w+Ms(?:Max|Default)?) = ([\w *]+);/gm;
const timerDelay =
  /(?:\.after\(|\.every\(|\b(?:sleep|repeat)\([\w.#]+, |\bsetInterval\((?!.*housekeepingMs).*, )([\w *]+)[,)]/g;
const intervalSetting = /\.(?:get|duration)\("([\w.-]*(?:interval|period|frequency)[\w.-]*)"(?!,\s*housekeepingMs)/g;
const periodicName = /(interval|every)Ms|(check|look|period|sweep|tick|refresh|regular)Ms$/i;
const periodicComment = /how often|time between two (checks|searches|runs)/i;
const singleWaitName = /retry|timeout|delay|wait|Max$/i;

/** Whether a product of numbers and units, such as `6 * hourMs`, is more than a second. */
function isLong(expression: string): boolean {
  if (/\b(minute|hour|day)Ms\b/.test(expression)) return true;
  return expression.split("*").reduce((product, factor) => product * Number(factor.replaceAll("_", "")), 1) > 1000;
}

export function housekeepingFindings({ path, text }: SourceFile): Finding[] {
  if (!serverCode.test(path) || !isTypeScript(path) || isTest(path) || isGenerated(path)) return [];
  const findings: Finding[] = [];
  const add = (position: number, interval: string, remedy: string): void => {
    const message = `no test waits for ${interval}: ${remedy}, or say in tools/tidy/other-intervals.ts why it is not a periodic check`;
    findings.push({ file: path, line: lineAt(text, position), rule: "housekeeping", message });
  };
  const delays = [...text.matchAll(timerDelay)];
  for (const { 1: delay = "", index } of delays)
    if (isLong(delay)) add(index, delay, "name it and pass it through housekeepingMs of core/base");
  for (const { 1: comment = "", 2: name = "", 3: value = "", index } of text.matchAll(constant)) {
    if (!isLong(value) || Object.hasOwn(otherConstants, `${path} ${name}`)) continue;
    const isDelay = delays.some(([, delay]) => delay === name) && !singleWaitName.test(name);
    const isPeriodic = periodicName.test(name) || periodicComment.test(comment);
    const isPaced = new RegExp(`\\bhousekeepingMs\\([^;]*\\b${name}\\b`).test(text);
    if (isDelay || (isPeriodic && !isPaced)) add(index, name, "pass it through housekeepingMs of core/base");
  }
  for (const { 1: name = "", index } of text.matchAll(intervalSetting)) {
    if (housekeepingSettings.some((known) => known === name) || otherSettings.some(([other]) => other.test(name)))
      continue;
    add(index, name, "list a broker's setting in housekeepingSettings, read a service's with housekeepingInterval");
  }
  return findings;
}
