// The option `-daemon` of Kafka's start scripts: runs the same command in the background.
import { join } from "node:path";
import { ownCommand, startInBackground } from "@blumfeld/host/process";
import { usageFailure } from "@blumfeld/kafka-tools/base/kafka-tool";
import type { CliIo } from "@blumfeld/terminal/io";
import { Option } from "commander";

export interface DaemonFlags {
  /** commander reads `-daemon` as the option `-d` with the value "aemon". */
  readonly d?: string | true;
}

/** `outputFile`: the file in the folder `logs` that gets the command's output. */
export function daemonOption(outputFile: string): Option {
  return new Option("-d [aemon]", `-daemon: run in the background; the output goes to logs/${outputFile}`);
}

/** If `-daemon` was given, starts the command with these arguments in the background and returns true. Otherwise returns false. */
export function startsAsDaemon(io: CliIo, { d }: DaemonFlags, outputFile: string, args: readonly string[]): boolean {
  if (d === undefined) return false;
  if (d !== "aemon") throw usageFailure("-d is not an option; -daemon is");
  const own = ownCommand();
  startInBackground(own.command, [...own.args, ...args], join(io.environment.LOG_DIR || "logs", outputFile));
  return true;
}
