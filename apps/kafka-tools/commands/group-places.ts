// The partitions and offsets that the options of Kafka's group tools select for a reset.
import { readFileSync } from "node:fs";
import type { Admin } from "@blumfeld/client";
import { decodeText, groupByTopic } from "@blumfeld/core/base";
import type { LogPlace } from "@blumfeld/core/model";
import { type Place, partitionsOf } from "@blumfeld/operations/groups/offsets";
import { planOffsets, type ResetAim } from "@blumfeld/operations/groups/plan-offsets";
import { collect, parseWhole } from "@blumfeld/terminal/connection/flags";
import { durationMsOf, timeOption } from "@blumfeld/terminal/connection/place-options";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { Command } from "commander";
import { CsvError, parse } from "csv-parse/sync";
import { usageFailure } from "../base/kafka-tool.ts";

export interface ResetFlags {
  readonly topic: readonly string[];
  readonly allTopics?: boolean;
  readonly toEarliest?: boolean;
  readonly toLatest?: boolean;
  readonly toCurrent?: boolean;
  readonly toOffset?: string;
  readonly toDatetime?: string;
  readonly byDuration?: string;
  readonly shiftBy?: string;
  readonly fromFile?: string;
  readonly execute?: boolean;
  readonly dryRun?: boolean;
  readonly export?: boolean;
}

export interface NewPlace extends Place {
  readonly offset: number;
}

export function withScope(command: Command): Command {
  return command
    .option("--topic <topic[:0,1]>", "a topic, or some of its partitions; may be repeated", collect, [])
    .option("--all-topics", "all topics for which the group has committed offsets");
}

/** Adds the options that `kafka-consumer-groups` and `kafka-share-groups` have in common. */
export function withTimes(command: Command): Command {
  return command
    .option("--to-earliest", "reset to the first record")
    .option("--to-latest", "reset to the end")
    .option("--to-datetime <time>", "reset to the first record at or after this time, such as 2026-01-31T08:00:00.000")
    .option("--to-current", "reset to the committed offsets")
    .option("--to-offset <offset>", "reset to this offset")
    .option("--from-file <file>", "reset to the offsets in a file with lines of topic,partition,offset")
    .option("--export", "print the new offsets as lines for --from-file")
    .option("--execute", "do it")
    .option("--dry-run", "only show the new offsets");
}

export function withOffsets(command: Command): Command {
  return withTimes(command)
    .option("--by-duration <PnDTnHnMnS>", "reset to the first record of this last period, such as PT1H30M")
    .option("--shift-by <records>", "move by this many records: forwards, or backwards if negative");
}

/** The partitions that `--topic` selects: `orders:0,1` names two. Without `--topic`, all partitions with a committed offset. */
export async function scopeOf(admin: Admin, flags: ResetFlags, committed: readonly Place[]): Promise<Place[]> {
  if (flags.topic.length === 0) {
    if (flags.allTopics !== true && flags.fromFile === undefined)
      throw usageFailure("One of the reset scopes should be defined: --all-topics, --topic.");
    return [...committed];
  }
  const nameIn = (text: string): string => text.replace(/:[^:]*$/, "");
  const existing = groupByTopic(await partitionsOf(admin, [...new Set(flags.topic.map(nameIn))]));
  const places: Place[] = [];
  for (const text of flags.topic) {
    const at = text.lastIndexOf(":");
    const name = nameIn(text);
    const all = (existing.get(name) ?? []).map(({ partition }) => partition);
    const wanted =
      at < 0
        ? all
        : text
            .slice(at + 1)
            .split(",")
            .map((id) => parseWhole("--topic", id, 0));
    for (const partition of wanted) {
      if (!all.includes(partition)) throw new CliFailure(`topic ${name} has no partition ${partition}`);
      places.push({ topic: name, partition });
    }
  }
  return places;
}

const placeOptions = {
  toOffset: "--to-offset",
  shiftBy: "--shift-by",
  byDuration: "--by-duration",
  toDatetime: "--to-datetime",
  toLatest: "--to-latest",
  toEarliest: "--to-earliest",
  toCurrent: "--to-current",
  fromFile: "--from-file",
} as const;

/** Throws unless exactly one option says where to reset to. Also throws if both `--execute` and `--dry-run` are given. */
export function requireOneReset(flags: Partial<ResetFlags>): void {
  const given = Object.entries(placeOptions).filter(([name]) => flags[name as keyof typeof placeOptions] !== undefined);
  if (given.length !== 1)
    throw usageFailure(`Option --reset-offsets requires one of ${Object.values(placeOptions).join(", ")}`);
  if (flags.execute === true && flags.dryRun === true)
    throw usageFailure("Option --reset-offsets only accepts one of --execute and --dry-run");
}

/**
 * Where the options say to reset to. `committed`: the current offsets by `topic-partition`. For partitions without a
 * committed offset, `--to-current` uses the end offset, as Kafka's tool does.
 */
export function aimOf(flags: ResetFlags, committed: ReadonlyMap<string, number>): ResetAim<Place> {
  const position = positionOf(flags);
  if (position !== null) return position;
  if (flags.toCurrent === true) return ({ partition, topic }, { end }) => committed.get(`${topic}-${partition}`) ?? end;
  const shift = shiftOf(flags.shiftBy!);
  return ({ partition, topic }) => {
    const offset = committed.get(`${topic}-${partition}`);
    if (offset !== undefined) return offset + shift;
    throw new CliFailure(
      `Cannot shift offset for partition ${topic}-${partition} since there is no current committed offset`,
      "name only topics that the group has committed offsets for; --describe shows them",
    );
  };
}

export function shiftOf(text: string): number {
  if (/^[+-]?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw usageFailure(`--shift-by ${text} is not an integer, such as 10 or -10`);
}

/** The position that the options name for all partitions, or null if they describe the new offsets in another way. */
export function positionOf(flags: Partial<ResetFlags>): LogPlace | null {
  if (flags.toEarliest === true) return "beginning";
  if (flags.toLatest === true) return "end";
  if (flags.toOffset !== undefined) return parseWhole("--to-offset", flags.toOffset, 0);
  if (flags.toDatetime !== undefined) return { timestamp: timeOption("--to-datetime", flags.toDatetime) };
  if (flags.byDuration === undefined) return null;
  const durationMs = durationMsOf(flags.byDuration);
  if (durationMs === null) throw usageFailure(`--by-duration ${flags.byDuration} is not a duration such as PT1H30M`);
  return { timestamp: Math.max(0, Date.now() - durationMs) };
}

/** Returns the lines that `--export` writes and `--from-file` reads. They omit the group's name if there is only one group. */
export function offsetLines(rows: readonly (readonly (string | number)[])[], groupCount: number): string {
  const quoted = (cell: string | number): string =>
    /[",]/.test(String(cell)) ? `"${String(cell).replaceAll('"', '""')}"` : String(cell);
  return `${rows.map((row) => `${(groupCount === 1 ? row.slice(1) : row).map(quoted).join(",")}\n`).join("")}\n`;
}

/** A line of an offsets file: `topic,partition,offset`, preceded by the group if the file is for several groups. */
export interface FileOffset extends NewPlace {
  readonly groupId?: string;
}

function csvRowsOf(path: string): string[][] {
  const text = decodeText(readFileSync(path));
  // A group's id may contain any of these characters, but the last one of the file precedes an offset.
  const delimiter =
    text
      .trimEnd()
      .match(/[,;\t|]/g)
      ?.at(-1) ?? ",";
  try {
    return parse(text, {
      delimiter,
      record_delimiter: ["\r\n", "\n", "\r"],
      relax_column_count: true,
      relax_quotes: true,
      trim: delimiter !== "\t",
    });
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    throw new CliFailure(`${path} is not valid CSV: ${error.message}`, "correct its quotation marks");
  }
}

/** Reads a file written by `--export`, also after a spreadsheet program has saved it. */
export function readOffsetFile(path: string): FileOffset[] {
  return csvRowsOf(path).flatMap((row, index) => {
    const cells = row.map((cell) => cell.trim());
    if (cells.every((cell) => cell === "")) return [];
    const [topic, partition, offset] = cells.slice(-3);
    const isNumber = (text: string | undefined): boolean =>
      /^\d+$/.test(text ?? "") && Number.isSafeInteger(Number(text));
    if (cells.length < 3 || cells.length > 4 || !isNumber(partition) || !isNumber(offset))
      throw new CliFailure(
        `${path}, line ${index + 1}: ${row.join(",")} is not topic,partition,offset`,
        "partitions and offsets are integers of at least 0; for several groups, each line begins with the group",
      );
    const place = { topic: topic!, partition: Number(partition), offset: Number(offset) };
    return [cells.length === 4 ? { groupId: cells[0]!, ...place } : place];
  });
}

/** The offsets that a file contains for each of these groups, limited to the offsets that the partitions have. Throws if a partition does not exist. */
export async function placesInFile(
  admin: Admin,
  path: string,
  groupIds: readonly string[],
): Promise<ReadonlyMap<string, readonly NewPlace[]>> {
  const lines = readOffsetFile(path);
  const nameless = lines.find(({ groupId }) => groupId === undefined);
  if (groupIds.length > 1 && nameless !== undefined)
    throw new CliFailure(
      `${path}: the line ${nameless.topic},${nameless.partition},${nameless.offset} does not name its group: ${groupIds.join(", ")}`,
      "write group,topic,partition,offset, or reset one group at a time",
    );
  const own = lines.filter(({ groupId }) => groupId === undefined || groupIds.includes(groupId));
  const topics = await admin.describeTopics([...new Set(own.map(({ topic }) => topic))]);
  const countOf = new Map(topics.map(({ error, name, partitions }) => [name, error === null ? partitions.length : 0]));
  const missing = own.filter(({ partition, topic }) => partition >= countOf.get(topic)!);
  if (missing.length > 0) {
    const names = missing.map(({ partition, topic }) => `${topic}-${partition}`);
    throw new CliFailure(
      `${path}: the partitions ${names.join(", ")} do not exist`,
      "nothing was changed; correct the file",
    );
  }
  const planned = await planOffsets(admin, own, ({ offset }) => offset);
  return new Map(groupIds.map((id) => [id, planned.filter((_, at) => (own[at]!.groupId ?? id) === id)]));
}
