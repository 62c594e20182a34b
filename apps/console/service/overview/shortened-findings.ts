// Keeps lists of findings short. In a large cluster, thousands of groups may be behind at the same time.
import type { Finding } from "../../contract/index.ts";

const restTexts: Readonly<Record<string, (count: number) => string>> = {
  groups: (count) => `${count} more ${count === 1 ? "group is" : "groups are"} behind`,
  connectors: (count) => `${count} more ${count === 1 ? "connector has" : "connectors have"} stopped`,
  notices: (count) => `${count} more ${count === 1 ? "has" : "have"} notices about missing, repeated or doubtful data`,
  jobs: (count) => `${count} more SQL ${count === 1 ? "job has" : "jobs have"} failed`,
};

/**
 * Returns the first `countMax` findings of each check. If a check has more than that, one further finding says how many, and links to the page that lists them.
 */
export function shortened(findings: readonly Finding[], countMax: number): Finding[] {
  const counts = new Map<string, number>();
  const kept = findings.filter(({ check }) => {
    const count = (counts.get(check) ?? 0) + 1;
    counts.set(check, count);
    return count <= countMax;
  });
  for (const [check, all] of counts) {
    const count = all - countMax;
    if (count <= 0) continue;
    const text = restTexts[check]?.(count) ?? `${count} more findings are like this one`;
    const name = check === "groups" || check === "connectors" ? check : "checks";
    const at = kept.findLastIndex((one) => one.check === check);
    kept.splice(at + 1, 0, { level: kept[at]!.level, check, text, nextStep: null, about: { kind: "list", name } });
  }
  return kept;
}
