// `blum dump`: prints the contents of a file from a data directory, as text or as JSON lines.
import { statSync } from "node:fs";
import type { DumpRow } from "@blumfeld/operations/inspect/dump-file";
import { colors } from "@blumfeld/terminal/colors";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { Command } from "commander";

interface DumpFlags {
  readonly json?: boolean;
  readonly headers?: boolean;
}

const examples = `
Examples:
  blum dump blumfeld-data/orders-0/00000000000000000000.log
  blum dump blumfeld-data/__consumer_offsets-12                the whole folder, records decoded
  blum dump blumfeld-data/__cluster_metadata-0 --json | jq .
  blum dump blumfeld-data/orders-0/00000000000000000000.timeindex

Reads only, and may be used while the node runs: what is being written is then shown as far as it is there.`;

export function createDumpCommand(io: CliIo): Command {
  return new Command("dump")
    .description("Print a segment, index, snapshot, checkpoint, or a directory of them.")
    .argument("<path>", "a file of a data directory, a partition's directory, or the data directory itself")
    .option("--headers", "print only batch headers")
    .option("--json", "print one JSON object per line")
    .addHelpText("after", examples)
    .action((path: string, flags: DumpFlags) => dump(io, path, flags));
}

async function dump(io: CliIo, path: string, flags: DumpFlags): Promise<void> {
  const [{ FileDisk }, { dumpFile, isDumpable }] = await Promise.all([
    import("@blumfeld/host/disk"),
    import("@blumfeld/operations/inspect/dump-file"),
  ]);
  const disk = new FileDisk();
  const root = path.replace(/(?<=.)\/+$/, "");
  const files = statSync(root).isDirectory() ? [...filesIn(disk, root, isDumpable)] : [root];
  if (files.length === 0)
    throw new CliFailure(
      `${root} contains no files of Kafka's`,
      "name a data directory, a partition's directory or a file in it",
      exitCode.usage,
    );
  let hasDamage = false;
  for (const file of files) {
    if (flags.json !== true) io.out(`${colors.bold(file)}\n`);
    let isEmpty = true;
    for (const row of dumpFile(disk, file)) {
      isEmpty = false;
      hasDamage ||= row.kind === "damage";
      if (flags.headers === true && row.kind === "record") continue;
      io.out(flags.json === true ? `${JSON.stringify({ file, ...row }, jsonValue)}\n` : lineOf(row));
    }
    if (isEmpty && flags.json !== true) io.out(`  ${colors.dim("(empty)")}\n`);
  }
  if (hasDamage) process.exitCode = exitCode.failed;
}

function* filesIn(
  disk: { listDirectory(path: string): { name: string; isDirectory: boolean }[] },
  path: string,
  isWanted: (name: string) => boolean,
): Generator<string> {
  const entries = disk.listDirectory(path).sort((one, other) => (one.name < other.name ? -1 : 1));
  for (const { isDirectory, name } of entries) if (!isDirectory && isWanted(name)) yield `${path}/${name}`;
  for (const { isDirectory, name } of entries) if (isDirectory) yield* filesIn(disk, `${path}/${name}`, isWanted);
}

function jsonValue(_name: string, value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  // JSON.stringify has already converted buffers in decoded records to objects with `type` and `data`.
  const bytes = value as { type?: unknown; data?: unknown } | null;
  if (bytes !== null && typeof bytes === "object" && bytes.type === "Buffer" && Array.isArray(bytes.data))
    return `0x${Buffer.from(bytes.data as number[]).toString("hex")}`;
  return value;
}

/** Formats a row as `kind name: value …`. Records are indented under their batch; lines of text stay unchanged. */
function lineOf({ kind, ...fields }: DumpRow): string {
  if (kind === "line") return `  ${String(fields.text)}\n`;
  const shown = Object.entries(fields).map(([name, value]) => `${colors.dim(`${name}:`)} ${valueText(value)}`);
  const head = kind === "damage" ? colors.red(kind) : kind;
  return `${kind === "record" ? "    " : "  "}${head} ${shown.join(" ")}\n`;
}

function valueText(value: unknown): string {
  return typeof value === "object" && value !== null ? JSON.stringify(value, jsonValue) : String(value);
}
