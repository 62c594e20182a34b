// `blum fsck`: checks a data directory of Blumfeld or Apache Kafka without a running broker. Says what is wrong, where, what was lost and what to do. With
// --repair it repairs what a broker would repair at its start. With --copy-to it copies the directory first and repairs the copy.

import { cpSync, existsSync, readdirSync } from "node:fs";
import { basename } from "node:path";
import type { Disk, DiskLock } from "@blumfeld/core/base";
import type { Finding, FindingSeverity } from "@blumfeld/core/log/inspect";
import type { DirectoryCheck } from "@blumfeld/operations/inspect/check-directory";
import type { RepairedPartition } from "@blumfeld/operations/inspect/repair-directory";
import { colors } from "@blumfeld/terminal/colors";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textPairs, textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { LoadingBar } from "../base/loading-bar.ts";

interface FsckFlags {
  readonly repair?: boolean;
  readonly copyTo?: string;
  readonly json?: boolean;
  readonly notes?: boolean;
}

const examples = `
Examples:
  blum fsck blumfeld-data
  blum fsck /var/lib/kafka/data --json
  blum fsck blumfeld-data --repair --copy-to /backup/repaired

The node must be stopped. The exit code is 0 where nothing is damaged, 1 where something is, 2 for a wrong call.`;

export function createFsckCommand(io: CliIo): Command {
  return new Command("fsck")
    .description("Check a data directory of Blumfeld or Apache Kafka while its node is stopped.")
    .argument("<directory>", "an entry of log.dirs, such as blumfeld-data")
    .option("--repair", "repair as a recovery would: truncate incomplete batches, rebuild indexes and producer states")
    .option("--copy-to <directory>", "with --repair: copy the directory there first, and repair the copy")
    .option("--notes", "also list leftover files that a start removes")
    .option("--json", "print the result as JSON")
    .addHelpText("after", examples)
    .action((directory: string, flags: FsckFlags) => fsck(io, directory, flags));
}

async function fsck(io: CliIo, directory: string, flags: FsckFlags): Promise<void> {
  const path = directory.replace(/(?<=.)\/+$/, "");
  const [{ FileDisk }, { checkDirectory }, { repairDirectory }] = await Promise.all([
    import("@blumfeld/host/disk"),
    import("@blumfeld/operations/inspect/check-directory"),
    import("@blumfeld/operations/inspect/repair-directory"),
  ]);
  if (!existsSync(path))
    throw new CliFailure(`${path} does not exist`, "name one of the node's log.dirs", exitCode.usage);
  if (flags.copyTo !== undefined && flags.repair !== true)
    throw new CliFailure("--copy-to needs --repair", "add --repair, or omit --copy-to", exitCode.usage);
  const disk = new FileDisk();
  const lock = lockOf(disk, path, flags.repair === true);
  const startMs = performance.now();
  try {
    let check = checkWithBar(io, (onProgress) => checkDirectory(disk, path, onProgress));
    let repaired: RepairedPartition[] | null = null;
    const before = check;
    if (flags.repair === true && isWorthRepair(check)) {
      const target = flags.copyTo === undefined ? path : copyTo(path, flags.copyTo);
      if (target !== path) check = checkDirectory(disk, target);
      repaired = repairDirectory(disk, check, quiet);
      check = checkDirectory(disk, target);
    }
    const seconds = (performance.now() - startMs) / 1000;
    report(io, flags, answerOf(before, check, repaired), () => formatReport(before, check, repaired, flags, seconds));
    const hasLost = before.findings.some(({ severity }) => severity === "damage");
    if (hasLost || check.findings.some(({ severity }) => severity === "damage")) process.exitCode = exitCode.failed;
  } finally {
    lock?.release();
  }
}

const quiet = { debug() {}, info() {}, warn() {}, error() {}, child: () => quiet };

function lockOf(disk: Pick<Disk, "lock" | "lockHolder">, path: string, isNeeded: boolean): DiskLock | null {
  let lock: DiskLock | null;
  try {
    lock = disk.lock(`${path}/.lock`);
  } catch (error) {
    // The lock file cannot be written, for example because the directory is read-only. If the caller only wants to read, it can continue without a lock.
    if (!isNeeded && ["EACCES", "EROFS", "EPERM"].includes((error as { code?: string }).code ?? "")) return null;
    throw error;
  }
  if (lock !== null) return lock;
  const holder = disk.lockHolder?.(`${path}/.lock`) ?? null;
  const node = holder === null ? "a running node" : `a running node, ${holder}`;
  throw new CliFailure(`${path} is in use by ${node}`, "stop the node first: its files change while it runs");
}

function checkWithBar(
  io: CliIo,
  work: (onProgress: (progress: { loaded: number; total: number }) => void) => DirectoryCheck,
): DirectoryCheck {
  const bar = new LoadingBar(io);
  try {
    return work((progress) => bar.show(progress));
  } finally {
    bar.end();
  }
}

function copyTo(path: string, target: string): string {
  if (existsSync(target) && readdirSync(target).length > 0)
    throw new CliFailure(`${target} is not empty`, "name a directory that does not exist yet", exitCode.usage);
  cpSync(path, target, { recursive: true, preserveTimestamps: true, filter: (source) => basename(source) !== ".lock" });
  return target.replace(/(?<=.)\/+$/, "");
}

function isWorthRepair({ findings }: DirectoryCheck): boolean {
  return findings.some(({ severity }) => severity !== "note");
}

function countOf(check: DirectoryCheck, severity: FindingSeverity): number {
  return check.findings.filter((finding) => finding.severity === severity).length;
}

function answerOf(
  before: DirectoryCheck,
  after: DirectoryCheck,
  repaired: readonly RepairedPartition[] | null,
): object {
  return {
    directory: before.path,
    clusterId: before.clusterId,
    nodeId: before.nodeId,
    hadCleanShutdown: before.hadCleanShutdown,
    partitions: before.partitions.map(({ findings, folder, ...partition }) => ({
      ...partition,
      findingCount: findings.length,
    })),
    elsewhere: before.elsewhere,
    findings: before.findings,
    ...(repaired === null
      ? {}
      : { repaired: { directory: after.path, partitions: repaired, findingsLeft: after.findings } }),
  };
}

function formatReport(
  before: DirectoryCheck,
  after: DirectoryCheck,
  repaired: readonly RepairedPartition[] | null,
  flags: FsckFlags,
  seconds: number,
): string {
  const sum = (of: (partition: DirectoryCheck["partitions"][number]) => number): number =>
    before.partitions.reduce((total, partition) => total + of(partition), 0);
  const megabytes = sum(({ sizeBytes }) => sizeBytes) / 1e6;
  const count = (value: number, one: string): string =>
    `${value.toLocaleString("en-US")} ${one}${value === 1 ? "" : one.endsWith("h") ? "es" : "s"}`;
  const head = textPairs([
    ["directory", before.path],
    ["cluster", before.clusterId ?? "-"],
    ["node", before.nodeId ?? "-"],
    ["stopped", before.hadCleanShutdown ? "cleanly" : "not cleanly: the next start checks the ends of all logs"],
    [
      "checked",
      `${count(before.partitions.length, "partition")}, ${count(
        sum(({ segmentCount }) => segmentCount),
        "segment",
      )}, ${count(
        sum(({ batchCount }) => batchCount),
        "batch",
      )}, ${megabytes.toFixed(1)} MB in ${seconds.toFixed(1)} s`,
    ],
    ...(before.elsewhere.length === 0
      ? []
      : ([
          [
            "not checked",
            `the older part of ${count(before.elsewhere.length, "partition")}, in remote storage: blum tier lists it`,
          ],
        ] as const)),
  ]);
  const shown = before.findings.filter(({ severity }) => severity !== "note" || flags.notes === true);
  const table = shown.length === 0 ? "" : `\n${findingTable(before.path, shown)}`;
  return `${head}${table}\n${verdict(before, after, repaired)}`;
}

function findingTable(path: string, findings: readonly Finding[]): string {
  return textTable(
    [
      { title: "", cell: ({ severity }) => severity },
      {
        title: "FILE",
        cell: (finding) => (finding.path.startsWith(`${path}/`) ? finding.path.slice(path.length + 1) : finding.path),
      },
      { title: "BYTE", align: "right", cell: ({ position }) => position ?? "-" },
      { title: "PROBLEM", cell: ({ problem }) => problem },
      { title: "LOST", cell: ({ lost }) => lost ?? "nothing" },
    ],
    findings,
  );
}

const damageAdvice = (path: string): string =>
  `Start the node and run \`blum cluster scrub\`: it repairs from other replicas, and keeps the records behind the damage.
If damaged metadata keeps the node from starting: blum cluster recover --config FILE
To truncate each log at its damage instead: blum fsck ${path} --repair --copy-to NEW
`;

function verdict(before: DirectoryCheck, after: DirectoryCheck, repaired: readonly RepairedPartition[] | null): string {
  const damage = countOf(before, "damage");
  const repairable = countOf(before, "mendable");
  const notes = countOf(before, "note");
  const rest = notes === 0 ? "" : ` ${notes} leftover files that a start removes (--notes lists them).`;
  if (repaired !== null) {
    const table = textTable(
      [
        { title: "REPAIRED", cell: ({ name }) => name },
        { title: "ENDS AT", align: "right", cell: ({ endOffset }) => endOffset },
        { title: "BYTES CUT", align: "right", cell: ({ truncatedBytes }) => truncatedBytes },
      ],
      repaired,
    );
    const left = countOf(after, "damage");
    const next =
      left === 0
        ? `${after.path} has no damage now. ${damage === 0 ? "Nothing was lost." : "The lost records are listed above: restore them from a replica or a backup before the offsets are written again."}`
        : `${left} damaged locations remain in ${after.path}: start the node and run \`blum cluster scrub\`, or restore those files from a backup.`;
    return `${table}${next}\n`;
  }
  if (damage > 0)
    return `${colors.red(`${damage} damaged locations`)}, ${repairable} that a start repairs.${rest}\n${damageAdvice(before.path)}`;
  if (repairable > 0)
    return `Nothing is lost: ${repairable} problem${repairable === 1 ? "" : "s"} that the next start repairs.${rest}\n`;
  return `${colors.green("sound")}.${rest}\n`;
}
