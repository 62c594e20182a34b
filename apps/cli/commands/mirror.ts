// `blum mirror`: copies topics and consumer groups between clusters. Also shows which clusters are mirrored to a cluster, and at which offsets a consumer group
// of a mirrored cluster continues there.

import { readFileSync } from "node:fs";
import { parseProperties } from "@blumfeld/core/model/settings";
import {
  bootstrapOf,
  type ConnectionFlags,
  chosenProfile,
  clientOptionsOf,
  profileOption,
  securityPropertiesOf,
  withConnection,
} from "@blumfeld/terminal/connection/connection";
import { collect, parsePairs } from "@blumfeld/terminal/connection/flags";
import { readProfiles } from "@blumfeld/terminal/connection/profile-file";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command, Option } from "commander";
import { type MirrorRun, runMirror } from "../mirror/run-mirror.ts";

const examples = `
Examples:
  blum mirror start --from east=kafka1:9092 --to west=kafka2:9092 --topics 'orders.*'
  blum mirror start --config mm2.properties         the flows of a MirrorMaker 2
  blum mirror status -b kafka2:9092                 which clusters are mirrored there, and when their last heartbeat came
  blum mirror offsets billing --source east -b kafka2:9092
                                                    where the group billing of east resumes there`;

export function createMirrorCommand(io: CliIo): Command {
  const mirror = new Command("mirror")
    .description("Mirrors: topics and groups of one cluster in another.")
    .addHelpText("after", examples);
  mirror
    .command("start")
    .description("copy topics and groups until Ctrl+C; a restart resumes where this run ended")
    .option(
      "--from <name=host:port>",
      "the cluster to read; its name becomes part of the topics' names at the target, or a profile",
    )
    .option("--to <name=host:port>", "the cluster to write to, or a profile (default: the chosen one)")
    .addOption(profileOption())
    .option("--topics <pattern,…>", "the topics to copy (default: all)")
    .option("--both", "copy in both directions")
    .option("-c, --config <file>", "an mm2.properties instead of --from and --to")
    .option("-s, --set <name=value>", "any further setting of an mm2.properties; may be repeated", collect, [])
    .addOption(new Option("--log-level <level>").choices(["debug", "info", "warn", "error", "silent"]).default("info"))
    .option("--json", "print the ready line as JSON")
    .action((flags: StartFlags) =>
      runMirror(io, {
        properties: propertiesOf(io, flags),
        targets: null,
        json: flags.json === true,
        logLevel: flags.logLevel,
      }),
    );
  withConnection(mirror.command("status").description("the clusters that are mirrored to this one"))
    .option("--separator <text>", separatorText, ".")
    .action((flags: RemoteFlags) => status(io, flags));
  withConnection(mirror.command("offsets <group>").description("where a group of the source resumes in this cluster"))
    .requiredOption("--source <name>", "the name of the cluster that the group comes from")
    .option("--separator <text>", separatorText, ".")
    .action((group: string, flags: OffsetsFlags) => offsets(io, group, flags));
  return mirror;
}

const separatorText = "what stands between the source's name and the topic (replication.policy.separator)";

interface StartFlags {
  readonly from?: string;
  readonly to?: string;
  readonly topics?: string;
  readonly profile?: string;
  readonly both?: boolean;
  readonly config?: string;
  readonly set: readonly string[];
  readonly logLevel: MirrorRun["logLevel"];
  readonly json?: boolean;
}

interface RemoteFlags extends ConnectionFlags {
  readonly separator: string;
}

interface OffsetsFlags extends RemoteFlags {
  readonly source: string;
}

/**
 * Converts the command's options to the settings of an mm2.properties. With --config the settings come from that file, and --topics and --set override them.
 */
function propertiesOf(io: CliIo, flags: StartFlags): Map<string, string> {
  const { both, config, from, to, topics } = flags;
  if (flags.profile !== undefined && (config ?? to) !== undefined)
    throw new CliFailure(
      "--profile names the target, and so do --to and --config",
      "give only one of them",
      exitCode.usage,
    );
  const file = config === undefined ? [] : parseProperties(readFileSync(config));
  const properties = new Map(file.map(({ name, value }) => [name, value]));
  if (config === undefined) {
    const source = clusterIn(io, "--from", from);
    const target = clusterIn(io, "--to", to ?? chosenProfile(io, flags)?.name);
    properties.set("clusters", `${source.name},${target.name}`);
    for (const { name, settings } of [source, target])
      for (const [setting, value] of Object.entries(settings))
        properties.set(setting.startsWith("config.providers") ? setting : `${name}.${setting}`, value);
    properties.set(`${source.name}->${target.name}.enabled`, "true");
    if (both === true) properties.set(`${target.name}->${source.name}.enabled`, "true");
    // -1 means the default replication factor of the cluster in which the topic is created. So the mirror also works with a cluster of a single broker.
    for (const topic of ["", "offset-syncs.topic.", "checkpoints.topic.", "heartbeats.topic."])
      properties.set(`${topic}replication.factor`, "-1");
    // Look for new topics and groups every 30 seconds. The default is every ten minutes.
    for (const what of ["topics", "groups"]) properties.set(`refresh.${what}.interval.seconds`, "30");
  } else if (from !== undefined || to !== undefined)
    throw new CliFailure(
      "--config cannot be used together with --from or --to",
      "give either the file or the clusters",
      exitCode.usage,
    );
  if (topics !== undefined) properties.set("topics", topics);
  for (const [name, value] of Object.entries(parsePairs("--set", flags.set))) properties.set(name, value);
  return properties;
}

/** `text` is NAME=HOST:PORT, or the name of a profile. */
function clusterIn(
  io: CliIo,
  flag: string,
  text = "",
): { readonly name: string; readonly settings: Record<string, string> } {
  const [, name, servers] = /^([\w-]+)=(.+)$/.exec(text) ?? [];
  if (name !== undefined && servers !== undefined) return { name, settings: { "bootstrap.servers": servers } };
  if (/^[\w-]+$/.test(text) && Object.hasOwn(readProfiles(io.environment).profiles, text)) {
    const flags = { profile: text };
    return {
      name: text,
      settings: { "bootstrap.servers": bootstrapOf(io, flags), ...securityPropertiesOf(io, flags) },
    };
  }
  const complaint = text === "" ? `${flag} is missing` : `${flag} ${text} is not NAME=HOST:PORT`;
  throw new CliFailure(complaint, `write it as ${flag} east=127.0.0.1:9092, or name a profile`, exitCode.usage);
}

async function status(io: CliIo, flags: RemoteFlags): Promise<void> {
  const { remoteClusters } = await import("@blumfeld/connectors/mirror");
  const clusters = await remoteClusters({ client: await clientOptionsOf(io, flags), separator: flags.separator });
  const nowMs = Date.now();
  const rows = clusters.map(({ heartbeatMs, ...cluster }) => ({
    ...cluster,
    heartbeat: heartbeatMs === null ? null : new Date(heartbeatMs).toISOString(),
    secondsAgo: heartbeatMs === null ? null : Math.max(0, Math.round((nowMs - heartbeatMs) / 1000)),
  }));
  report(io, flags, rows, () =>
    rows.length === 0
      ? "no cluster is mirrored to this one\n"
      : textTable(
          [
            { title: "SOURCE", cell: ({ source }) => source },
            { title: "TOPICS", align: "right", cell: ({ topics }) => topics },
            {
              title: "LAST HEARTBEAT",
              cell: ({ heartbeat, secondsAgo }) => (heartbeat === null ? "none" : `${heartbeat}, ${secondsAgo} s ago`),
            },
          ],
          rows,
        ),
  );
}

async function offsets(io: CliIo, group: string, flags: OffsetsFlags): Promise<void> {
  const { translatedOffsets } = await import("@blumfeld/connectors/mirror");
  const options = { client: await clientOptionsOf(io, flags), separator: flags.separator };
  const found = await translatedOffsets(flags.source, group, options);
  if (found.length === 0)
    throw new CliFailure(
      `the group ${group} of ${flags.source} has no checkpoints in this cluster`,
      "`blum mirror status` lists the clusters that are mirrored here; a group gets checkpoints once it has committed offsets",
    );
  const rows = found.map(({ downstream, partition, topic, upstream }) => ({
    topic,
    partition,
    offset: downstream,
    sourceOffset: upstream,
  }));
  report(io, flags, rows, () =>
    textTable(
      [
        { title: "TOPIC", cell: ({ topic }) => topic },
        { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
        { title: "OFFSET HERE", align: "right", cell: ({ offset }) => offset },
        { title: `OFFSET IN ${flags.source.toUpperCase()}`, align: "right", cell: ({ sourceOffset }) => sourceOffset },
      ],
      rows,
    ),
  );
}
