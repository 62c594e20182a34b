// `blum fixture`: runs a cluster in memory until standard input closes. The pytest fixture and the JUnit extension start
// it with a pipe, which the operating system closes however the test run ends.
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { onStopRequest } from "../base/stop-request.ts";
import { type Addresses, testVariables } from "../temporary/fixture-environment.ts";
import { type ClusterFlags, startTemporaryCluster, withClusterOptions } from "../temporary/temporary-cluster.ts";
import { refuseUnusedSettings } from "../temporary/unused-settings.ts";

const examples = `
When the cluster is ready, the command prints one line of JSON with its addresses. Nothing is kept after it.

Examples:
  blum fixture --topic orders:3
  blum fixture --brokers 3 --with registry,connect`;

export function createFixtureCommand(io: CliIo): Command {
  return withClusterOptions(new Command("fixture"))
    .description("Run a temporary cluster for a test framework, until standard input closes.")
    .option("--with <services>", "start these services too: names separated by commas, or all")
    .addHelpText("after", examples)
    .action((flags) => run(io, flags));
}

async function run(io: CliIo, flags: ClusterFlags & { readonly with?: string }): Promise<void> {
  const present = { ...io.environment };
  const announce = (addresses: Addresses): void =>
    io.out(`${JSON.stringify({ ready: true, ...addresses, environment: testVariables(addresses, present) })}\n`);
  const stopped = new Promise<void>((resolve) => {
    onStopRequest(io, () => resolve());
    // An input that fails is closed too.
    process.stdin.on("end", resolve).on("error", resolve).resume();
  });
  if (flags.with !== undefined) {
    const { runWithServices } = await import("../temporary/with-services.ts");
    io.exit(await runWithServices(io, { ...flags, with: flags.with }, stopped, announce));
  }
  await refuseUnusedSettings(flags.set);
  const { bootstrap, clusterId } = await startTemporaryCluster(flags);
  announce({ bootstrap, clusterId, services: {} });
  await stopped;
  // Nothing is kept, so the brokers need not hand their partitions over.
  io.exit(exitCode.ok);
}
