// `blum test -- COMMAND…`: runs a cluster in memory while the command runs. The command uses the terminal, and its exit code becomes that of `blum test`.

import { ArgumentsRefused } from "@blumfeld/host/system";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type ClusterFlags, startTemporaryCluster, withClusterOptions } from "../temporary/temporary-cluster.ts";
import { unusedSettings } from "../temporary/unused-settings.ts";

const examples = `
The command finds the cluster in BOOTSTRAP_SERVERS and KAFKA_BOOTSTRAP_SERVERS, and every \`blum\` command in it
uses that cluster, whatever profile is chosen outside. Nothing is kept after it.

Examples:
  blum test -- npm test
  blum test --topic orders:3 --topic payments -- pytest -x
  blum test --brokers 3 -- go test ./...`;

/** The exit codes of shells for a command that does not exist, and for one that cannot be executed. */
const notFoundCode = 127;
const notExecutableCode = 126;

export function createTestCommand(io: CliIo): Command {
  return withClusterOptions(new Command("test"))
    .argument("<command...>", "the command and its arguments, behind --")
    .description("Run any command against a throw-away cluster in memory; its exit code is passed on.")
    .addHelpText("after", examples)
    .action((command: string[], flags: ClusterFlags) => test(io, command, flags));
}

async function test(io: CliIo, [command, ...args]: string[], flags: ClusterFlags): Promise<void> {
  const { runInForeground } = await import("@blumfeld/host/process");
  for (const { message } of await unusedSettings(flags.set)) io.error(`warning: ${message}\n`);
  const cluster = await startTemporaryCluster(flags);
  try {
    const environment = {
      BOOTSTRAP_SERVERS: cluster.bootstrap,
      KAFKA_BOOTSTRAP_SERVERS: cluster.bootstrap,
      BLUM_BOOTSTRAP: cluster.bootstrap,
      // A profile or a login from outside would lead `blum` to a real cluster.
      BLUM_PROFILE: undefined,
      BLUM_COMMAND_CONFIG: undefined,
    };
    process.exitCode = await runInForeground({ command: command!, args, environment });
  } catch (error) {
    if (error instanceof ArgumentsRefused)
      throw new CliFailure(error.message, "pass the text in a file or an environment variable", notExecutableCode);
    const { code, syscall } = error as { code?: string; syscall?: string };
    if (syscall?.startsWith("spawn") !== true) throw error;
    const isMissing = code === "ENOENT";
    throw new CliFailure(
      isMissing ? `there is no command ${command}` : `${command} cannot be run: ${code}`,
      null,
      isMissing ? notFoundCode : notExecutableCode,
    );
  } finally {
    await cluster.close();
  }
}
