// `blum config`: shows and changes the settings of topics, brokers, groups and client metrics, and shows where each value comes from.
import type { ConfigEntry, ConfigResource, ConfigResourceType } from "@blumfeld/client";
import { actedOn } from "@blumfeld/core/model/settings";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { collect, parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";

interface ConfigFlags extends ConnectionFlags {
  readonly all?: boolean;
  readonly synonyms?: boolean;
  readonly set: readonly string[];
  readonly unset: readonly string[];
}

/** The types of resources as users write them, with their names in `@blumfeld/client`. */
const kinds: Readonly<Record<string, ConfigResourceType>> = {
  topic: "topic",
  broker: "broker",
  cluster: "broker",
  group: "group",
  "client-metrics": "clientMetrics",
};

const examples = `
Examples:
  blum config describe topic orders            what the topic sets itself
  blum config describe topic orders --all      and what it inherits
  blum config describe broker 1 --all
  blum config alter topic orders --set retention.ms=7d --set segment.bytes=1GiB
  blum config alter cluster --set log.retention.ms=1d   for all brokers
  blum config alter broker 1 --unset max.connections

Every setting: docs/reference/configuration.md`;

export function createConfigCommand(io: CliIo): Command {
  const config = new Command("config")
    .description(
      "Show and change settings: of a topic, a broker, the cluster (all brokers), a group or client-metrics.",
    )
    .addHelpText("after", examples);
  const withResource = (command: Command): Command =>
    withConnection(
      command
        .argument("<kind>", Object.keys(kinds).join(", "))
        .argument("[name]", "a topic, a broker id or a group; omit it for cluster"),
    );
  withResource(config.command("describe").description("Show settings and where their values come from."))
    .option("-a, --all", "include inherited and default values")
    .option("--synonyms", "all values that could apply, in order of precedence")
    .action((kind: string, name: string | undefined, flags: ConfigFlags) =>
      describe(io, resourceOf(kind, name), flags),
    );
  withResource(config.command("alter").description("Change settings of running brokers."))
    .option("-s, --set <name=value>", "set a setting; may be repeated", collect, [])
    .option("-u, --unset <name>", "remove a setting, so that the inherited value applies; may be repeated", collect, [])
    .action((kind: string, name: string | undefined, flags: ConfigFlags) => alter(io, resourceOf(kind, name), flags));
  return config;
}

function resourceOf(kind: string, name: string | undefined): ConfigResource {
  const type = Object.hasOwn(kinds, kind) ? kinds[kind] : undefined;
  if (type === undefined)
    throw new CliFailure(`${kind} has no settings`, `use one of ${Object.keys(kinds).join(", ")}`, exitCode.usage);
  if (kind === "cluster") return { type, name: "" };
  if (name === undefined) throw new CliFailure(`which ${kind}?`, `write blum config … ${kind} NAME`, exitCode.usage);
  if (kind === "broker" && !/^\d+$/.test(name))
    throw new CliFailure(`${name} is not a broker id`, "`blum cluster` lists the brokers", exitCode.usage);
  return { type, name };
}

const inherited = new Set(["default", "static-broker", "dynamic-default-broker", "dynamic-broker"]);

function isShown(entry: ConfigEntry, resource: ConfigResource, all: boolean): boolean {
  if (all) return true;
  return resource.type === "broker" ? entry.source !== "default" : !inherited.has(entry.source);
}

async function describe(io: CliIo, resource: ConfigResource, flags: ConfigFlags): Promise<void> {
  const [described] = await withAdmin(io, flags, (admin) =>
    admin.describeConfigs([resource], { includeSynonyms: flags.synonyms === true }),
  );
  if (described!.error !== null) throw described!.error;
  const entries = described!.entries
    .filter((entry) => isShown(entry, resource, flags.all === true))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
  report(io, flags, { ...resource, settings: entries }, () => {
    if (entries.length === 0) return "no settings of its own; --all shows inherited and default values\n";
    return textTable(
      [
        { title: "SETTING", cell: ({ name }) => name },
        { title: "VALUE", cell: shownValue },
        { title: "FROM", cell: ({ source }) => source },
        { title: "CHANGES", cell: ({ isReadOnly }) => (isReadOnly ? "at restart" : "live") },
        { title: "NOTE", cell: (entry) => noteOf(entry, flags.synonyms === true) },
      ],
      entries,
    );
  });
}

function shownValue({ isSensitive, value }: ConfigEntry): string {
  if (isSensitive) return "(hidden)";
  return value === null ? "(none)" : value === "" ? '""' : value;
}

/**
 * Returns the note that is printed beside a setting. With `withSynonyms`, the note lists the setting's values from all sources. Otherwise it says why the
 * setting has no effect in Blumfeld. It is empty if the setting has an effect or if nobody has set it.
 */
function noteOf({ name, source, synonyms }: ConfigEntry, withSynonyms: boolean): string {
  if (withSynonyms) return synonyms.map((one) => `${one.name}=${one.value ?? ""} (${one.source})`).join(", ");
  const acted = actedOn(name);
  return source === "default" || acted.kind === "yes" ? "" : `no effect in Blumfeld: ${acted.why}`;
}

async function alter(io: CliIo, resource: ConfigResource, flags: ConfigFlags): Promise<void> {
  const set = Object.entries(parsePairs("--set", flags.set));
  if (set.length === 0 && flags.unset.length === 0)
    throw new CliFailure("no change given", "give --set or --unset", exitCode.usage);
  const changes = [
    ...set.map(([name, value]) => ({ name, operation: "set" as const, value })),
    ...flags.unset.map((name) => ({ name, operation: "delete" as const })),
  ];
  const [altered] = await withAdmin(io, flags, (admin) => admin.alterConfigs([{ ...resource, changes }]));
  if (altered!.error !== null) throw altered!.error;
  const what = resource.name === "" ? "the cluster" : `${resource.type} ${resource.name}`;
  report(io, flags, { ...resource, set: Object.fromEntries(set), unset: flags.unset }, () => `altered ${what}\n`);
}
