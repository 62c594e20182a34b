// `kafka-configs`: manages settings of topics, brokers, groups and client metrics, quotas of users, clients and IP addresses, and SCRAM passwords.

import { readFileSync } from "node:fs";
import type { Admin, ConfigEntry, ConfigResourceType, ConfigSource, ScramPassword } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";
import { parseProperties } from "@blumfeld/core/model/settings";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { actionOf, type KafkaToolFlags, kafkaTool, usageFailure, withController } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { alterQuotas, type QuotaPart, quotaLines } from "./entity-quotas.ts";

type EntityType = "topics" | "clients" | "users" | "brokers" | "broker-loggers" | "ips" | "client-metrics" | "groups";

/**
 * The entity that the settings belong to, such as one user. `name` is null for the default entity of this type. If `name` is missing, all entities of this type
 * are selected.
 */
interface Entity {
  readonly type: EntityType;
  readonly name?: string | null;
}

interface ConfigsFlags extends KafkaToolFlags {
  readonly all?: boolean;
  readonly addConfig?: string;
  readonly addConfigFile?: string;
  readonly deleteConfig?: string;
}

const resourceTypes: Partial<Record<EntityType, ConfigResourceType>> = {
  topics: "topic",
  brokers: "broker",
  "broker-loggers": "brokerLogger",
  "client-metrics": "clientMetrics",
  groups: "group",
};
const quotaTypes: Partial<Record<EntityType, QuotaPart["kind"]>> = {
  users: "user",
  clients: "clientId",
  ips: "ip",
};
const entityTypes = [...Object.keys(resourceTypes), ...Object.keys(quotaTypes)] as EntityType[];
const sourceNames: Readonly<Record<ConfigSource, string>> = {
  "dynamic-topic": "DYNAMIC_TOPIC_CONFIG",
  "dynamic-broker": "DYNAMIC_BROKER_CONFIG",
  "dynamic-default-broker": "DYNAMIC_DEFAULT_BROKER_CONFIG",
  "static-broker": "STATIC_BROKER_CONFIG",
  default: "DEFAULT_CONFIG",
  "dynamic-broker-logger": "DYNAMIC_BROKER_LOGGER_CONFIG",
  "client-metrics": "DYNAMIC_CLIENT_METRICS_CONFIG",
  group: "DYNAMIC_GROUP_CONFIG",
  unknown: "UNKNOWN",
};
const scramMechanisms = ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
type Mechanism = (typeof scramMechanisms)[number];
const scramIterationsDefault = 4096;

export function createKafkaConfigsCommand(io: CliIo): Command {
  // The nth `--entity-type` belongs to the nth `--entity-name` or `--entity-default`. So the types and the names are collected in two lists.
  const types: EntityType[] = [];
  const names: (string | null)[] = [];
  const named: Entity[] = [];
  const short = (type: EntityType) => (name: string) => void named.push({ type, name });
  const tool = kafkaTool("kafka-configs", "Manipulate and describe settings of topics, brokers, users, clients, ips …")
    .option("--describe", "show them")
    .option("--alter", "change them")
    .option("--all", "with --describe: include defaults")
    .option("--entity-type <type>", entityTypes.join(", "), (type) => void types.push(entityTypeOf(type)))
    .option(
      "--entity-name <name>",
      "the name of the topic, broker, user or client; may be repeated for users and clients",
      (name) => void names.push(name),
    )
    .option("--entity-default", "the defaults of users, clients, ips or brokers")
    .on("option:entity-default", () => void names.push(null))
    .option("--add-config <k1=v1,k2=[v1,v2]>", "settings to set")
    .option("--add-config-file <file>", "a properties file of settings to set")
    .option("--delete-config <k1,k2>", "settings to remove");
  for (const type of entityTypes) {
    const option = type.replace(/s$/, "");
    // The option's name is the resource type in the singular: `--topic` for topics. Only `--client-metrics` keeps the `s` at its end.
    tool.option(
      `--${type === "client-metrics" ? type : option} <name>`,
      `the same as --entity-type ${type} --entity-name`,
      short(type),
    );
  }
  for (const type of ["clients", "users", "brokers", "ips"] as const) {
    const option = `${type.replace(/s$/, "")}-defaults`;
    tool.option(`--${option}`, `the same as --entity-type ${type} --entity-default`);
    tool.on(`option:${option}`, () => void named.push({ type, name: null }));
  }
  return withController(tool).action((flags: ConfigsFlags) => {
    const entities = [...pairsOf(types, names), ...named];
    if (entities.length === 0) throw usageFailure("At least one entity type must be specified");
    return run(io, entities, flags);
  });
}

function entityTypeOf(text: string): EntityType {
  const type = entityTypes.find((one) => one === text);
  if (type !== undefined) return type;
  throw usageFailure(`Invalid entity type ${text}, the entity type must be one of ${entityTypes.join(", ")}`);
}

function pairsOf(types: readonly EntityType[], names: readonly (string | null)[]): Entity[] {
  if (names.length > types.length) throw usageFailure("--entity-name and --entity-default each need an --entity-type");
  return types.map((type, at) => (at < names.length ? { type, name: names[at]! } : { type }));
}

async function run(io: CliIo, entities: readonly Entity[], flags: ConfigsFlags): Promise<void> {
  const action = actionOf({ ...flags }, ["describe", "alter"]);
  const quotas = entities.every(({ type }) => quotaTypes[type] !== undefined);
  if (!quotas && entities.length > 1)
    throw usageFailure("Only users and clients can be combined: name one entity type");
  await withAdmin(io, flags, async (admin) => {
    if (action === "describe")
      return quotas ? describeQuotas(io, admin, entities) : describe(io, admin, entities[0]!, flags);
    const changes = changesOf(flags);
    if (entities.some(({ name }) => name === undefined))
      throw usageFailure("An entity name must be specified with --alter");
    if (quotas) await alterQuotaEntity(admin, entities, changes);
    else await alter(admin, entities[0]!, changes);
    const { name, type } = entities[0]!;
    io.out(
      name === null || name === ""
        ? `Completed updating default config for ${type} in the cluster.\n`
        : `Completed updating config for ${type.replace(/s$/, "")} ${name}.\n`,
    );
  });
}

interface Changes {
  readonly set: ReadonlyMap<string, string>;
  readonly deleted: readonly string[];
}

function changesOf(flags: ConfigsFlags): Changes {
  const set = new Map<string, string>();
  if (flags.addConfigFile !== undefined)
    for (const { name, value } of parseProperties(readFileSync(flags.addConfigFile))) set.set(name, value);
  for (const [name, value] of configPairs(flags.addConfig ?? "")) set.set(name, value);
  const deleted = commaList(flags.deleteConfig);
  if (set.size === 0 && deleted.length === 0)
    throw usageFailure(
      "At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter",
    );
  return { set, deleted };
}

/** Parses `k1=v1,k2=[v1,v2]`. Values with commas are in brackets. */
export function configPairs(text: string): [name: string, value: string][] {
  const pairs: [string, string][] = [];
  for (const [part] of text.matchAll(/[^,[]*(?:\[[^\]]*\])?[^,[]*/g)) {
    if (part.trim() === "") continue;
    const at = part.indexOf("=");
    if (at < 1)
      throw usageFailure(`Invalid entity config: all configs to be added must be in the format "key=val": ${part}`);
    pairs.push([
      part.slice(0, at).trim(),
      part
        .slice(at + 1)
        .trim()
        .replace(/^\[|\]$/g, ""),
    ]);
  }
  return pairs;
}

async function alter(admin: Admin, { name, type }: Entity, { deleted, set }: Changes): Promise<void> {
  const changes = [
    ...Array.from(set, ([setting, value]) => ({ name: setting, operation: "set" as const, value })),
    ...deleted.map((setting) => ({ name: setting, operation: "delete" as const })),
  ];
  const [altered] = await admin.alterConfigs([{ type: resourceTypes[type]!, name: name ?? "", changes }]);
  if (altered!.error !== null) throw altered!.error;
}

async function alterQuotaEntity(admin: Admin, entities: readonly Entity[], { deleted, set }: Changes): Promise<void> {
  const isScram = (name: string): boolean => scramMechanisms.some((mechanism) => mechanism === name);
  const scram = [...set.keys(), ...deleted].filter(isScram);
  if (scram.length > 0) {
    const { name, type } = entities[0]!;
    if (entities.length > 1 || type !== "users" || typeof name !== "string" || scram.length < set.size + deleted.length)
      throw usageFailure("SCRAM passwords are set for one user at a time, and not together with quotas");
    return alterPasswords(admin, name, { deleted, set });
  }
  const values: Record<string, number | null> = {};
  for (const [quota, value] of set) {
    if (value.trim() === "" || Number.isNaN(Number(value)))
      throw usageFailure(`Cannot parse quota configuration value for ${quota}: ${value}`);
    values[quota] = Number(value);
  }
  for (const quota of deleted) values[quota] = null;
  await alterQuotas(admin, partsOf(entities), values);
}

function partsOf(entities: readonly Entity[]): QuotaPart[] {
  return entities.map(({ name, type }) => ({ kind: quotaTypes[type]!, ...(name === undefined ? {} : { name }) }));
}

async function alterPasswords(admin: Admin, user: string, { deleted, set }: Changes): Promise<void> {
  const passwords = Array.from(set, ([mechanism, value]): ScramPassword => {
    const parts = new Map(configPairs(value));
    const password = parts.get("password");
    if (password === undefined) throw usageFailure(`${mechanism} needs [password=…]`);
    const iterations = Number(parts.get("iterations") ?? scramIterationsDefault);
    return { name: user, mechanism: mechanism as Mechanism, iterations, password };
  });
  const results = [
    ...(passwords.length === 0 ? [] : await admin.setUserPasswords(passwords)),
    ...(deleted.length === 0
      ? []
      : await admin.deleteUserPasswords(
          deleted.map((mechanism) => ({ name: user, mechanism: mechanism as Mechanism })),
        )),
  ];
  for (const { error } of results) if (error !== null) throw error;
}

async function describeQuotas(io: CliIo, admin: Admin, entities: readonly Entity[]): Promise<void> {
  for (const line of await quotaLines(admin, partsOf(entities))) io.out(`${line}\n`);
  const [{ name, type }] = entities as [Entity];
  // Only named users have SCRAM passwords: not clients, and not the default user.
  if (entities.length > 1 || type !== "users" || name === null) return;
  for (const user of await admin.describeUsers(name === undefined ? null : [name]).catch(() => [])) {
    if (user.credentials.length === 0) continue;
    const credentials = user.credentials.map(({ iterations, mechanism }) => `${mechanism}=iterations=${iterations}`);
    io.out(`SCRAM credential configs for user-principal '${user.name}' are ${credentials.join(", ")}\n`);
  }
}

async function describe(io: CliIo, admin: Admin, entity: Entity, flags: ConfigsFlags): Promise<void> {
  const type = resourceTypes[entity.type]!;
  const names = entity.name === undefined ? await namesOf(admin, entity.type) : [entity.name ?? ""];
  if (typeof entity.name === "string" && entity.type === "topics") {
    const [topic] = await admin.describeTopics([entity.name]);
    if (topic!.error !== null)
      return io.out(`The topic '${entity.name}' doesn't exist and doesn't have dynamic config.\n`);
  }
  const described = await admin.describeConfigs(
    names.map((name) => ({ type, name })),
    { includeSynonyms: true },
  );
  for (const { entries, error, name } of described) {
    if (error !== null) throw error;
    const what = flags.all === true ? "All" : "Dynamic";
    io.out(
      name === ""
        ? `Default configs for ${entity.type} in the cluster are:\n`
        : `${what} configs for ${entity.type.replace(/s$/, "")} ${name} are:\n`,
    );
    const shown = entries.filter(({ source }) => flags.all === true || source === sourceOf(entity.type, name));
    for (const entry of [...shown].sort((one, other) => (one.name < other.name ? -1 : 1))) io.out(entryLine(entry));
  }
}

/**
 * Returns the source that the cluster names for values that were set for this resource itself. Without `--all`, the tool shows only values from this source.
 * Every level of a broker's loggers has this source, so the tool always shows all levels.
 */
function sourceOf(type: EntityType, name: string): ConfigSource | null {
  if (type === "topics") return "dynamic-topic";
  if (type === "groups") return "group";
  if (type === "client-metrics") return "client-metrics";
  if (type === "broker-loggers") return "dynamic-broker-logger";
  return name === "" ? "dynamic-default-broker" : "dynamic-broker";
}

function entryLine({ isSensitive, name, synonyms, value }: ConfigEntry): string {
  const behind = synonyms.map((one) => `${sourceNames[one.source]}:${one.name}=${one.value}`);
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${behind.join(", ")}}\n`;
}

async function namesOf(admin: Admin, type: EntityType): Promise<string[]> {
  if (type === "topics") return (await admin.listTopics()).map(({ name }) => name).sort();
  if (type === "brokers" || type === "broker-loggers") {
    const { nodes } = await admin.describeCluster();
    return [...nodes.map(({ nodeId }) => String(nodeId)), ...(type === "brokers" ? [""] : [])];
  }
  const resources = await admin.listConfigResources([resourceTypes[type]!]);
  if (resources.length === 0) throw new CliFailure(`no ${type} have settings of their own`);
  return resources.map(({ name }) => name).sort();
}
