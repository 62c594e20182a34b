// `blum doctor`: checks a cluster and says for each finding what to do next.

import { checkCluster } from "@blumfeld/operations/doctor/check-cluster";
import type { Finding } from "@blumfeld/operations/doctor/finding";
import { checkProcesses } from "@blumfeld/operations/doctor/processes";
import { colors } from "@blumfeld/terminal/colors";
import { bootstrapOf, type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { Command } from "commander";

const examples = `
Examples:
  blum doctor
  blum doctor --bootstrap kafka.example:9092 --command-config admin.properties
  blum doctor --metrics 127.0.0.1:9400       open files and event loops too, which only a broker's metrics tell

Exit code ${exitCode.failed} where there is a problem. Works with any Kafka cluster; nothing is changed.`;

interface DoctorFlags extends ConnectionFlags {
  readonly metrics?: string;
}

export function createDoctorCommand(io: CliIo): Command {
  return withConnection(
    new Command("doctor").description("Check a cluster for problems, and show what to do about them."),
  )
    .option("--metrics <host:port,…>", "the brokers' metrics pages, for what the protocol does not tell")
    .addHelpText("after", examples)
    .action((flags: DoctorFlags) => examine(io, flags));
}

async function examine(io: CliIo, flags: DoctorFlags): Promise<void> {
  const findings = await withAdmin(io, flags, async (admin) => [
    ...(await checkCluster(admin, bootstrapOf(io, flags))),
    ...(flags.metrics === undefined ? [] : await checkProcesses(flags.metrics.split(","))),
  ]);
  report(io, flags, { findings }, () => findings.map(lineOf).join(""));
  if (findings.some(({ level }) => level === "problem")) process.exitCode = exitCode.failed;
}

const signs = { ok: colors.green("✓"), warning: colors.yellow("!"), problem: colors.red("✗") } as const;

function lineOf({ check, level, nextStep, text }: Finding): string {
  return `${signs[level]} ${check.padEnd(12)}  ${text}\n${nextStep === null ? "" : `${" ".repeat(16)}${colors.dim(nextStep)}\n`}`;
}
