// Tests the log of a partition with simulated power losses, truncated and stale files, and flipped bits.
import { runCrashHistory } from "../../support/log/crash-run.ts";
import { cutEverywhere, flipBits, makeDamageSubject, staleSectors } from "../../support/log/file-damage.ts";
import type { SeedOutcome } from "../seeded/checks.ts";

const historyCount = 10;
const flipCount = 60;
/** The distance in bytes between the places at which a large file is cut. So many consecutive seeds cut at every byte. */
const cutStride = 997;
const sectorStride = 8;

export async function runLogSeed(seed: number): Promise<SeedOutcome> {
  for (let index = 0; index < historyCount; index++) await runCrashHistory(seed * historyCount + index);
  const subject = await makeDamageSubject(seed);
  const reports = [
    await cutEverywhere(subject, cutStride, seed),
    await staleSectors(subject, sectorStride, seed),
    await flipBits(subject, flipCount, seed),
  ];
  const findings = reports.flatMap((report) => report.findings);
  return { failure: findings.length === 0 ? null : findings.join("\n") };
}
