// `blum backup`: copies a cluster into a folder or a bucket, and shows and checks what is there.

import { counted, version } from "@blumfeld/core/base";
import { holdYoungGeneration, limitHeapGrowth } from "@blumfeld/host/process";
import {
  Backup,
  type BackupOptions,
  type BackupTopic,
  checkpointTimes,
  contentsAt,
  lostEnd,
  type OnDamage,
  planRemoval,
  readMark,
  removeGeneration,
  requireGenerations,
  verifyBackup,
} from "@blumfeld/standby/backup";
import { timeText } from "@blumfeld/standby/base";
import type { BackupStore } from "@blumfeld/standby/stores";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags, withYes } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { withProgress } from "../base/progress-bar.ts";
import { runUntilStopped } from "../services/run-until-stopped.ts";
import {
  createParentFolder,
  durationOption,
  type SelectionFlags,
  type StoreFlags,
  selectionOf,
  storeAt,
  withSelection,
  withStoreAt,
} from "./flags.ts";
import { withStore } from "./restore-options.ts";
import { loggerOf, type RunningFlags, serveMetrics, watchCertificates, withRunning } from "./running.ts";
import {
  addStateCommands,
  exitIfProblems,
  headText,
  problemsText,
  problemText,
  secondsText,
  summariesOfKind,
  withState,
} from "./stored-status.ts";

const examples = `
Examples:
  blum backup start /mnt/backups/shop                   until Ctrl+C; a restart continues
  blum backup start s3://backups/shop --retention 30d
  blum backup start /mnt/backups/shop --once            copies what is there now, and ends
  blum backup start /mnt/backups/shop --passphrase-file pass.txt   encrypted, with logins and keys
  blum backup list /mnt/backups/shop                    its topics, and the times that it reaches
  blum backup verify /mnt/backups/shop                  reads all of it
  blum backup remove /mnt/backups/shop 1 --yes          deletes generation 1

Any Kafka cluster can be backed up. \`blum restore\` brings it back.`;

interface StartFlags extends ConnectionFlags, SelectionFlags, StoreFlags, RunningFlags {
  readonly interval: string;
  readonly retention: string;
  readonly once?: boolean;
  readonly full?: boolean;
  readonly secretsKeyFile?: string;
}

interface ReadFlags extends StoreFlags {
  readonly json?: boolean;
  readonly allTimes?: boolean;
}

const shownTimesMax = 20;
const closeMsMax = 60_000;
const heapGrowthPercent = 40;

export function createBackupCommand(io: CliIo): Command {
  const backup = new Command("backup")
    .description("Backups: records with their offsets, topics, groups, settings and access, in a folder or a bucket.")
    .addHelpText("after", examples);
  const add = (name: string, description: string): Command =>
    withStore(backup.command(name).description(description).argument("<place>", "a folder, or s3://BUCKET/PREFIX"));
  withRunning(withSelection(withConnection(add("start", "copy the cluster until Ctrl+C"))))
    .option("--interval <duration>", "the time between two checkpoints, which is the most that a restore loses", "5s")
    .option("--retention <duration>", "how far back a restore can reach, or forever", "14d")
    .option("--secrets-key-file <file>", "the keys of the secrets, if the cluster is not one of `blum start`")
    .option("--once", "copy what the cluster has now, and end")
    .option("--full", "begin a new full copy, for example because files are damaged")
    .action((place: string, flags: StartFlags) => start(io, place, flags));
  withConnection(backup.command("status").description("the backups that report to this cluster, and their lag")).action(
    (flags: ConnectionFlags) => status(io, flags),
  );
  add("list", "the topics of a backup, and the times that it reaches")
    .option("--all-times", `show the times of all checkpoints, and not only the last ${shownTimesMax}`)
    .option("--json", "print the result as JSON")
    .action((place: string, flags: ReadFlags) => withStoreAt(io, place, flags, (store) => list(io, store, flags)));
  add("verify", "read the whole backup, and check it against its checksums")
    .option("--json", "print the result as JSON")
    .action((place: string, flags: ReadFlags) => withStoreAt(io, place, flags, (store) => verify(io, store, flags)));
  withYes(add("remove", "delete a generation, to free its space"))
    .argument("<generation>", "its number in `blum backup list`")
    .option("--json", "print the result as JSON")
    .action((place: string, generation: string, flags: ReadFlags & PlanFlags) =>
      withStoreAt(io, place, flags, (store) => remove(io, store, generation, flags)),
    );
  addStateCommands(backup, io, "backup");
  return backup;
}

async function start(io: CliIo, place: string, flags: StartFlags): Promise<void> {
  const forever = Number.POSITIVE_INFINITY;
  const options: BackupOptions = {
    source: await clientOptionsOf(io, flags),
    selection: selectionOf(flags),
    copiesAcls: flags.acls,
    secretsKeyFile: flags.secretsKeyFile,
    intervalMs: durationOption("--interval", flags.interval, 100, 86_400_000, "from 100ms to 1d"),
    retentionMs:
      flags.retention === "forever"
        ? forever
        : durationOption("--retention", flags.retention, 1_000, forever, "of 1s or more, or forever"),
    beginsGeneration: flags.full === true,
    logger: loggerOf(io, flags),
    store: storeAt(io, place, flags),
  };
  createParentFolder(io, place);
  // Each round leaves garbage for every partition, but the records themselves lie outside the heap.
  limitHeapGrowth(heapGrowthPercent);
  holdYoungGeneration();
  if (flags.once === true) return await once(io, options, flags);
  const page = await serveMetrics(flags);
  const certificates = watchCertificates({ source: options.source }, options.logger, page);
  try {
    await runUntilStopped(io, {
      async start(fail) {
        const backup = await Backup.open(options);
        page?.show("backup", backup);
        const running = backup.run();
        running.catch(fail);
        return {
          close() {
            backup.stop();
            return running;
          },
        };
      },
      closeMsMax: () => closeMsMax,
      ready(_, readyMs) {
        const metrics = page?.url ?? null;
        if (flags.json === true)
          return io.out(`${JSON.stringify({ ready: true, place: options.store.place, metrics, readyMs, version })}\n`);
        if (metrics !== null) io.out(`Metrics: ${metrics}\n`);
        io.out(
          `Backup ${version} ready: ${options.source.bootstrapServers} is copied to ${options.store.place} every ${flags.interval}\n`,
        );
      },
    });
  } finally {
    certificates.close();
    await page?.close();
  }
}

async function once(io: CliIo, options: BackupOptions, flags: StartFlags): Promise<void> {
  if (flags.metrics !== undefined)
    throw new CliFailure("--metrics has no effect with --once", "omit one of them", exitCode.usage);
  // The problems are printed at the end, so the log need not have them too.
  const backup = await Backup.open({
    ...options,
    logger: loggerOf(io, { ...flags, logLevel: flags.logLevel === "info" ? "error" : flags.logLevel }),
  });
  let totalCount = 0;
  await withProgress(io, "copying", (show) =>
    backup.runOnce(({ behindCount }) => {
      totalCount = Math.max(totalCount, behindCount);
      show(totalCount - behindCount, totalCount);
    }),
  );
  const { problems: passing, topicCount } = backup.status;
  const problems = [...passing, ...backup.notices];
  const { place } = options.store;
  const completeAt = timeText(backup.checkpointMs ?? 0);
  const text = `${place} has ${counted(topicCount, "topic")} as of ${completeAt}. ${bytesText(backup.copiedBytes)} were new.\n`;
  report(
    io,
    flags,
    { place, topicCount, completeAt, copiedBytes: backup.copiedBytes, remarks: backup.omissions, notices: problems },
    () => text + remarksText(backup.omissions) + problems.map((one) => problemText(one)).join(""),
  );
  exitIfProblems(problems);
}

const remarksText = (remarks: readonly string[]): string => remarks.map((text) => `${plainText(text)}\n`).join("");

function status(io: CliIo, flags: ConnectionFlags): Promise<void> {
  return withState(io, flags, async (_, state) => {
    const summaries = summariesOfKind(state, "backup");
    if (summaries.length === 0)
      throw new CliFailure(
        "no backup reports to this cluster",
        "`blum backup list PLACE` shows any backup, also one of Apache Kafka or one made with --once",
      );
    const rows = summaries.map((summary) => ({
      summary,
      oldestMs: state.tables.backup.get(summary.owner)?.oldestMs ?? null,
    }));
    const json = rows.map(
      ({ oldestMs, summary: { isRunning, kind, lagSeconds, owner, problems, status: reported } }) => ({
        place: kind === "backup" ? owner : null,
        isRunning,
        topicCount: reported?.topicCount ?? null,
        lagRecords: reported?.behindCount ?? null,
        lagSeconds,
        oldestAt: oldestMs === null ? null : timeText(oldestMs),
        notices: problems,
      }),
    );
    const textOf = ({ oldestMs, summary }: (typeof rows)[number]): string => {
      const { lagSeconds, status: reported } = summary;
      const unfinished = reported?.behindCount
        ? `Its first copy lacks ${counted(reported.behindCount, "record")}.`
        : "Its first copy is not complete yet.";
      const reach =
        lagSeconds === null
          ? unfinished
          : `It is ${secondsText(lagSeconds)} behind, and reaches back to ${timeText(oldestMs ?? 0)}.`;
      return `${headText(summary)}${reported === null ? "" : `It has ${counted(reported.topicCount, "topic")}. ${reach}\n`}${problemsText(summary)}`;
    };
    report(io, flags, json, () => rows.map(textOf).join("\n"));
    exitIfProblems(summaries.flatMap(({ problems }) => problems));
  });
}

const timeOrNull = (ms: number | null | undefined) => (ms === null || ms === undefined ? null : timeText(ms));

async function list(io: CliIo, store: BackupStore, flags: ReadFlags): Promise<void> {
  const onDamage: OnDamage = ({ message }) => {
    io.error(`${plainText(message)}, so this list may be incomplete\n`);
    process.exitCode = exitCode.failed;
  };
  const timesMax = flags.allTimes === true ? Number.POSITIVE_INFINITY : shownTimesMax;
  const mark = await readMark(store);
  let latest = { generation: 0, lastSequence: 0 };
  const generations = [];
  for (const one of await requireGenerations(store)) {
    const { generation, lastSequence } = one;
    const contents = await contentsAt(store, generation, lastSequence, onDamage);
    if (contents.header?.firstCheckpointMs !== null) latest = one;
    const topicOf = ({ goneMs, name, partitionCount, sinceMs }: BackupTopic) => ({
      name,
      partitionCount,
      since: timeText(sinceMs),
      gone: timeOrNull(goneMs),
    });
    generations.push({
      generation,
      clusterId: contents.header?.clusterId ?? null,
      from: timeOrNull(contents.header?.firstCheckpointMs),
      until: timeOrNull(contents.header?.lastCheckpointMs),
      exactTimes: (await checkpointTimes(store, one, timesMax)).map(timeText),
      topics: [...contents.topics.values()].map(topicOf),
      groupCount: contents.groups.size,
      aclCount: contents.acls.length,
      remarks: contents.omissions,
      notices: [...contents.notices.values()],
    });
  }
  const loss = lostEnd(store, mark, latest);
  if (loss !== null) onDamage(loss);
  const texts = generations.map(
    ({ aclCount, exactTimes, from, generation, groupCount, notices, remarks, topics, until }) => {
      const table = textTable<(typeof topics)[number]>(
        [
          { title: "TOPIC", cell: ({ name }) => name },
          { title: "PARTITIONS", align: "right", cell: ({ partitionCount }) => partitionCount },
          { title: "COPIED SINCE", cell: ({ since }) => since },
          { title: "DELETED OR TRUNCATED", cell: ({ gone }) => gone ?? "-" },
        ],
        topics,
      );
      const reach = from === null ? "has not finished its first copy" : `reaches from ${from} to ${until}`;
      return `Generation ${generation} ${reach}. It has ${counted(groupCount, "group")} and ${counted(aclCount, "ACL")}.\n${table}${exactTimesText(exactTimes, from)}${remarksText(remarks)}${notices.map((one) => problemText(one)).join("")}`;
    },
  );
  report(io, flags, { place: store.place, isEncrypted: store.isEncrypted === true, generations }, () =>
    texts.join("\n"),
  );
}

function exactTimesText(times: readonly string[], from: string | null): string {
  if (times.length === 0) return "";
  const earlier = times[0] === from ? [] : ["(--all-times shows the earlier ones)"];
  const lines = [...earlier, ...times].map((line) => `  ${line}\n`);
  return `These times are exact. Between them, the records' timestamps decide:\n${lines.join("")}`;
}

async function remove(io: CliIo, store: BackupStore, number: string, flags: ReadFlags & PlanFlags): Promise<void> {
  if (!/^\d{1,6}$/.test(number))
    throw new CliFailure(
      `"${number}" is not the number of a generation`,
      "`blum backup list` shows them",
      exitCode.usage,
    );
  const generation = Number(number);
  const { isUnfinished, newest } = await planRemoval(store, generation);
  const executed = isConfirmed(flags);
  if (executed && isUnfinished) await store.prepareWriting();
  if (executed) await removeGeneration(store, generation);
  const from = timeOrNull(newest?.firstCheckpointMs);
  const until = timeOrNull(newest?.lastCheckpointMs);
  const what = `generation ${generation}, ${from === null ? "which cannot be restored" : `with the times from ${from} to ${until}`}`;
  report(io, flags, { place: store.place, generation, from, until, executed }, () =>
    executed ? `Removed ${what}.\n` : `This would remove ${what}. Nothing was changed. Add --yes to remove it.\n`,
  );
}

async function verify(io: CliIo, store: BackupStore, flags: ReadFlags): Promise<void> {
  const generations = await withProgress(io, "reading", (show) => verifyBackup(store, show));
  const isIntact = generations.every(({ damageCount }) => damageCount === 0);
  const texts = generations.map(
    ({ bytes, damageCount, damages, fileCount, generation, intactUntilMs, notices, recordCount, remarks }) => {
      const head = `Generation ${generation}: ${counted(fileCount, "file")}, ${counted(recordCount, "record")}, ${bytesText(bytes)}`;
      const reach =
        intactUntilMs === null
          ? "No checkpoint of it can be restored whole."
          : `It can be restored whole up to ${timeText(intactUntilMs)}${notices.length > 0 ? ", apart from what the notices below name" : ""}.`;
      const lines = [
        `${head}, ${damageCount === 0 ? "intact" : `damaged in ${counted(damageCount, "place")}`}. ${reach}`,
        ...[...damages, ...remarks].map((text) => `  ${plainText(text)}`),
      ];
      return `${lines.join("\n")}\n${notices.map((one) => problemText(one)).join("")}`;
    },
  );
  const nextStep = isIntact ? "" : "Start the backup again with --full, which copies the cluster again.\n";
  report(io, flags, { place: store.place, isIntact, generations }, () => texts.join("") + nextStep);
  if (!isIntact || generations.every(({ intactUntilMs }) => intactUntilMs === null)) process.exitCode = exitCode.failed;
}
