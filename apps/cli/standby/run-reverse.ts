// `blum standby reverse`: shows and saves what only the old cluster has, and lets it follow the promoted one.

import { mkdir, open } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { counted } from "@blumfeld/core/base";
import { restrictAccessList, syncDirectoryAsync } from "@blumfeld/host/disk";
import { fittedName, nameBytesMax } from "@blumfeld/host/system";
import { Cluster, isSelected, someNames } from "@blumfeld/standby/base";
import { serviceTopicsIn, stopOldServices } from "@blumfeld/standby/role";
import {
  type FollowerParts,
  type OldRange,
  onlyInOld,
  planReversal,
  type ReversedTopic,
  reverse,
} from "@blumfeld/standby/standby";
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { messageToJson } from "../records/message-json.ts";
import { type SelectionFlags, type SourceFlags, selectionOf, sourceOptionsOf } from "./flags.ts";
import { withState } from "./stored-status.ts";

export interface ReverseFlags extends SourceFlags, SelectionFlags, PlanFlags {
  readonly keep: string;
}

interface KeptFile {
  readonly topic: string;
  readonly path: string;
  readonly recordCount: number;
}

export function runReverse(io: CliIo, flags: ReverseFlags): Promise<void> {
  return withState(io, flags, async (target, state) => {
    const source = new Cluster(await sourceOptionsOf(io, flags));
    try {
      const parts = { source, target, state, selection: selectionOf(flags) };
      const planned = await planReversal(parts);
      if (planned.length === 0)
        throw new CliFailure(
          `${source.address} has not taken over any topic that ${target.address} still has for itself`,
          "name the old cluster with --bootstrap and the promoted one with --from; if the old one has no such topics, `blum standby start` suffices",
        );
      const executed = isConfirmed(flags);
      const { kept, topics } = executed
        ? await reverseKeeping(parts, planned, flags.keep)
        : { kept: [], topics: planned };
      const onlyOld = [...target.topics.keys()].filter(
        (name) => isSelected(parts.selection, name) && !source.topics.has(name),
      );
      report(
        io,
        flags,
        { executed, topics, kept, onlyOld },
        () =>
          rangesText(topics, onlyOld) +
          (executed ? doneText(topics, kept, source, target) : previewText(topics, flags, target)),
      );
    } finally {
      await source.close();
    }
  });
}

/** Carries out a reversal, and saves the records that only the old cluster has in `folder`. */
export async function reverseKeeping(parts: FollowerParts, planned: readonly ReversedTopic[], folder: string) {
  const kept: KeptFile[] = [];
  await stopOldServices(
    parts,
    planned.map(({ name }) => name),
  );
  const topics = await reverse(parts, planned, async (topic) => {
    if (topic.ranges.length > 0) kept.push(await keepRecords(parts, topic, resolve(folder)));
  });
  return { kept, topics };
}

/** What services and applications have written for themselves must not be sent again. */
const isInternal = (topic: string, ofServices: readonly string[]): boolean =>
  (ofServices.includes(topic) && topic !== "mqtt-messages") || /-(changelog|repartition)$/.test(topic);

export function keptText(kept: readonly KeptFile[], primary: Pick<Cluster, "address" | "topics">): string {
  const ofServices = serviceTopicsIn(new Set([...primary.topics.keys(), ...kept.map(({ topic }) => topic)]));
  const files = kept.filter(({ recordCount }) => recordCount > 0);
  const lines = files.map(({ path, recordCount, topic }) =>
    isInternal(topic, ofServices)
      ? `Saved ${counted(recordCount, "internal record")} in ${path}\n`
      : `Saved ${counted(recordCount, "record")}. To send them again: blum produce ${topic} --input json -b ${primary.address} < ${path}\n`,
  );
  const caution = "Send only inputs again. Jobs, queries and applications compute their results from these.\n";
  return lines.join("") + (files.some(({ topic }) => !isInternal(topic, ofServices)) ? caution : "");
}

/** Writes the committed records in the form of `blum consume --json`, into a new file. */
async function keepRecords(parts: FollowerParts, { name, ranges }: ReversedTopic, folder: string): Promise<KeptFile> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const ending = `-${new Date().toISOString().replace(/[-:.]/g, "")}.jsonl`;
  const path = join(folder, fittedName(name, nameBytesMax - ending.length) + ending);
  const file = await open(path, "wx", 0o600);
  restrictAccessList(path);
  let recordCount = 0;
  try {
    for await (const messages of onlyInOld(parts, ranges)) {
      const lines = messages.map((message) => `${messageToJson(message)}\n`);
      recordCount += lines.length;
      await file.appendFile(lines.join(""));
    }
    await file.sync();
  } finally {
    await file.close();
  }
  for (const directory of [folder, dirname(folder)]) await syncDirectoryAsync(directory);
  return { topic: name, path, recordCount };
}

export function rangesText(topics: readonly ReversedTopic[], onlyOld: readonly string[]): string {
  const ranges = topics.flatMap((topic) => topic.ranges);
  const removed = topics.filter(({ isRemoved }) => isRemoved).map(({ name }) => name);
  const staying = onlyOld.filter((name) => !removed.includes(name));
  const ofTopics = [
    staying.length === 0
      ? ""
      : `Only the old cluster has the topics ${someNames(staying)}. They stay there as they are.\n`,
    removed.length === 0
      ? ""
      : `The promoted cluster has deleted ${someNames(removed)}, so a reversal deletes the old cluster's too.\n`,
  ].join("");
  if (ranges.length === 0) return ofTopics || "The old cluster has no record that the promoted one lacks.\n";
  const table = textTable<OldRange>(
    [
      { title: "TOPIC", cell: ({ topic }) => topic },
      { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
      { title: "FROM OFFSET", align: "right", cell: ({ fromOffset }) => fromOffset },
      { title: "OFFSETS", align: "right", cell: ({ endOffset, fromOffset }) => endOffset - fromOffset },
    ],
    ranges,
  );
  return `The old cluster has records in these offsets that the promoted one lacks:\n${table}${ofTopics}`;
}

const recopiedNames = (topics: readonly ReversedTopic[]): string[] =>
  topics.filter(({ isCopiedAnew, isRemoved }) => isCopiedAnew && !isRemoved).map(({ name }) => name);

function previewText(topics: readonly ReversedTopic[], flags: ReverseFlags, target: Cluster): string {
  const recopied = recopiedNames(topics);
  const lines = [
    `A reversal would make ${counted(topics.length, "topic")} read-only at ${target.address}.`,
    ...(recopied.length > 0
      ? [
          `It would save those records in ${resolve(flags.keep)}, and delete ${someNames(recopied)} there, to be copied again.`,
        ]
      : []),
    "Nothing was changed. Add --yes to reverse.",
  ];
  return `${lines.join("\n")}\n`;
}

function doneText(
  topics: readonly ReversedTopic[],
  kept: readonly KeptFile[],
  source: Cluster,
  target: Cluster,
): string {
  const lines = [
    `${counted(topics.length, "topic")} of ${target.address} can now follow ${source.address}. Start the copy:`,
    `  blum standby start --from ${source.address} -b ${target.address}`,
  ];
  return `${keptText(kept, source)}${lines.join("\n")}\n`;
}
