// What `blum doctor`, `blum topic hot` and `blum group why` share: --sample, its progress, and findings as lines.

import type { Finding } from "@blumfeld/core/base/findings";
import type { SampleOptions } from "@blumfeld/operations/diagnosis/sampling";
import { colors } from "@blumfeld/terminal/colors";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";

export interface SampleFlags extends ConnectionFlags {
  readonly sample: string;
}

export async function withSample<Result>(
  io: CliIo,
  flags: SampleFlags,
  run: (options: SampleOptions) => Promise<Result>,
): Promise<Result> {
  const seconds = parseWhole("--sample", flags.sample, 0);
  const sampleMs = seconds * 1000;
  if (!io.isTerminal) return run({ sampleMs });
  const { withProgress } = await import("../base/progress-bar.ts");
  return withProgress(io, "sampling", (show) => {
    const onProgress = (elapsedMs: number) =>
      show(elapsedMs, sampleMs, `${Math.floor(elapsedMs / 1000)} of ${seconds} s`);
    return run({ sampleMs, onProgress });
  });
}

const signs = { ok: colors.green("✓"), warning: colors.yellow("!"), problem: colors.red("✗") } as const;

export function findingLine({ check, level, nextStep, text }: Finding): string {
  const advice = nextStep === null ? "" : `${" ".repeat(16)}${colors.dim(plainText(nextStep))}\n`;
  return `${signs[level]} ${check.padEnd(12)}  ${plainText(text)}\n${advice}`;
}
