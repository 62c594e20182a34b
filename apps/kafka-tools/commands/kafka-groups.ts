// `kafka-groups`: lists groups of all types.

import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type KafkaToolFlags, kafkaTool, padded, usageFailure } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

interface GroupsFlags extends KafkaToolFlags {
  readonly list?: boolean;
  readonly consumer?: boolean;
  readonly share?: boolean;
  readonly streams?: boolean;
  readonly groupType?: string;
  readonly protocol?: string;
}

export function createKafkaGroupsCommand(io: CliIo): Command {
  return kafkaTool("kafka-groups", "List groups of all types.")
    .option("--list", "list the groups")
    .option("--group-type <type>", "only groups of this type: classic, consumer, share or streams")
    .option("--protocol <protocol>", "only groups with this protocol")
    .option("--consumer", "only consumer groups, of both protocols")
    .option("--share", "share groups")
    .option("--streams", "streams groups")
    .action((flags: GroupsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: GroupsFlags): Promise<void> {
  if (flags.list !== true) throw usageFailure("Command must include exactly one action: --list.");
  const all = await withAdmin(io, flags, (admin) => admin.listGroups());
  const groups = all.filter(({ protocolType, type }) => {
    if (
      flags.consumer === true &&
      !(type === "consumer" || (type === "classic" && ["", "consumer"].includes(protocolType)))
    )
      return false;
    if (flags.share === true && type !== "share") return false;
    if (flags.streams === true && type !== "streams") return false;
    if (flags.groupType !== undefined && type !== flags.groupType.toLowerCase()) return false;
    return flags.protocol === undefined || protocolType === flags.protocol;
  });
  const widths = [20, 20, 20].map((width, at) =>
    Math.max(width, ...groups.map(({ groupId, protocolType, type }) => [groupId, type, protocolType][at]!.length)),
  );
  const rows = groups.map(({ groupId, protocolType, type }) => [groupId, capitalized(type), protocolType]);
  for (const row of [["GROUP", "TYPE", "PROTOCOL"], ...rows]) io.out(`${padded(row, widths)}\n`);
}

/** Returns the text with its first letter in upper case, because Kafka's tools print the group type "classic" as "Classic". */
export function capitalized(text: string): string {
  return text === "" ? "" : text[0]!.toUpperCase() + text.slice(1);
}
