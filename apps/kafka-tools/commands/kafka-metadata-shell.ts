// `kafka-metadata-shell`: shows the cluster's metadata like a file system.
import { createInterface } from "node:readline/promises";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { required } from "../base/kafka-tool.ts";
import { type MetadataShell, ShellProblem } from "../metadata-shell/shell-commands.ts";

export function createKafkaMetadataShellCommand(io: CliIo): Command {
  return new Command("kafka-metadata-shell")
    .description("Browse a cluster's metadata: runs one command, or opens a prompt if none is given.")
    .argument("[command...]", "ls, cat, find or tree, with paths")
    .option("-s, --snapshot <path>", "a snapshot file, or a log directory: its newest snapshot and the log after it")
    .action((words: readonly string[], { snapshot }: { readonly snapshot?: string }) =>
      run(io, required(snapshot, "snapshot"), words),
    );
}

async function run(io: CliIo, path: string, words: readonly string[]): Promise<void> {
  const [{ FileDisk }, { loadMetadata }, { metadataTree }, { MetadataShell }] = await Promise.all([
    import("@blumfeld/host/disk"),
    import("../metadata-shell/load-metadata.ts"),
    import("../metadata-shell/metadata-tree.ts"),
    import("../metadata-shell/shell-commands.ts"),
  ]);
  const { image, provenance } = loadMetadata(new FileDisk(), path);
  const shell = new MetadataShell(metadataTree(image, provenance), (line) => io.out(`${line}\n`));
  if (words.length === 0) return converse(io, shell);
  try {
    shell.look(words[0]!, words.slice(1));
  } catch (error) {
    throw error instanceof ShellProblem ? new CliFailure(error.message) : error;
  }
}

async function converse(io: CliIo, shell: MetadataShell): Promise<void> {
  const lines = createInterface({
    input: process.stdin,
    ...(io.isTerminal ? { output: process.stdout } : {}),
    prompt: ">> ",
    completer: (line: string): [string[], string] => {
      const word = line.slice(line.lastIndexOf(" ") + 1);
      return [shell.completionsOf(word), word];
    },
  });
  if (io.isTerminal) io.out("Cluster metadata. `help` lists the commands, `exit` leaves.\n");
  lines.prompt();
  for await (const line of lines) {
    try {
      if (!shell.runLine(line)) break;
    } catch (error) {
      if (!(error instanceof ShellProblem)) throw error;
      io.out(`${error.message}\n`);
    }
    lines.prompt();
  }
  lines.close();
}
