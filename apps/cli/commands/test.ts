// `blum test -- COMMAND…`: runs a cluster in memory while the command runs. The command uses the terminal, and its exit code becomes that of `blum test`.

import { ArgumentsRefused } from "@blumfeld/host/system";
import { collect, parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { Command } from "commander";

interface TestFlags {
  readonly brokers: string;
  readonly topic: readonly string[];
  readonly set: readonly string[];
}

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

export function createTestCommand(_io: CliIo): Command {
  return new Command("test")
    .argument("<command...>", "the command and its arguments, behind --")
    .description("Run any command against a throw-away cluster in memory; its exit code is passed on.")
    .option("--brokers <count>", "so many brokers", "1")
    .option("-t, --topic <name[:partitions]>", "make this topic first; repeat for more", collect, [])
    .option("-s, --set <name=value>", "any setting by its Kafka name; repeat for more", collect, [])
    .addHelpText("after", examples)
    .action(test);
}

async function test([command, ...args]: string[], flags: TestFlags): Promise<void> {
  const topics = flags.topic.map(topicOf);
  const [{ startCluster }, { throwAwayProperties }, { runInForeground }] = await Promise.all([
    import("blumfeld"),
    import("blumfeld/throw-away"),
    import("@blumfeld/host/process"),
  ]);
  const properties = { ...throwAwayProperties, ...parsePairs("--set", flags.set) };
  const cluster = await startCluster({ brokers: Number(flags.brokers), properties }).catch((error: unknown) => {
    if (error instanceof RangeError) throw new CliFailure(`--${error.message}`, "correct it", exitCode.usage);
    throw error;
  });
  try {
    if (topics.length > 0) {
      const { Admin } = await import("@blumfeld/client");
      await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
      const failed = (await admin.createTopics(topics)).find(({ error }) => error !== null);
      if (failed) throw failed.error;
    }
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

function topicOf(text: string): { readonly name: string; readonly partitions: number } {
  const [name = "", count = "1", ...rest] = text.split(":");
  const partitions = Number(count);
  if (name === "" || rest.length > 0 || !Number.isInteger(partitions) || partitions < 1)
    throw new CliFailure(`--topic ${text} is not NAME or NAME:PARTITIONS`, "write it as orders:3", exitCode.usage);
  return { name, partitions };
}
