// The lengths of time that pass. They come from the generated tables of settings, so a new setting is covered by itself.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../../compat/runner/cache.ts";
import { dayMs, hourMs, minuteMs } from "../machine/clocks.ts";

const unitsMs: Readonly<Record<string, number>> = { ms: 1, seconds: 1000, minutes: minuteMs, hours: hourMs };
const pages = ["docs/reference/configuration.md", "docs/reference/services.md"];

/** Just less and just more than each default from `minMs` up to, but without, `maxMs`. */
export function durationsBetween(minMs: number, maxMs: number): number[] {
  const tables = pages.map((page) => readFileSync(join(projectDir, page), "utf8")).join("\n");
  const rows = [...tables.matchAll(/^\| `[\w.]+\.(ms|seconds|minutes|hours)` \| \w+ \| `(\d+)`/gm)];
  const defaults = new Set(rows.map(([, unit, count]) => Number(count) * unitsMs[unit!]!));
  return [...defaults]
    .filter((ms) => ms >= minMs && ms < maxMs)
    .sort((one, other) => one - other)
    .flatMap((ms) => [Math.round(ms * 0.95), Math.round(ms * 1.05)]);
}

export function durationText(ms: number): string {
  if (ms >= dayMs) return `${(ms / dayMs).toFixed(1)} days`;
  return ms >= hourMs ? `${(ms / hourMs).toFixed(1)} hours` : `${(ms / minuteMs).toFixed(1)} minutes`;
}
