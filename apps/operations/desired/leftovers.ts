// Finds what the brokers have beyond a project's file: the topics that the project has made and no longer declares, and
// the settings, quotas and ACLs of declared names that the file does not list. A plan names them, and removes nothing.
import { type Admin, type ConfigEntry, KafkaError } from "@blumfeld/client";
import { bookkeepingSettings, projectSetting, tableSetting } from "@blumfeld/core/model";
import { aclsOf, aclText, anyAcl, quotaName } from "./access-changes.ts";
import type { DesiredState, Settings } from "./desired-state.ts";
import { isOwn, resourceOf } from "./setting-changes.ts";

export interface Leftover {
  /** Such as "topic" or "job". */
  readonly kind: string;
  readonly name: string;
  /** What is left, and what it still does. */
  readonly text: string;
  /** How to remove it. */
  readonly removal: string;
}

export const notDeclared = (project: string): string => `the project ${project} no longer declares it`;

export async function brokerLeftovers(admin: Admin, state: DesiredState, project: string): Promise<Leftover[]> {
  const topics = new Map(
    [...state.topics].flatMap(([name, topic]) => (topic === "absent" ? [] : [[name, topic.configs]])),
  );
  const lists = await Promise.all([
    topicLeftovers(admin, state, project),
    settingLeftovers(admin, "topic", topics),
    settingLeftovers(admin, "broker", state.brokers),
    settingLeftovers(admin, "group", state.groups),
    aclLeftovers(admin, state).catch(noneIfRefused),
    quotaLeftovers(admin, state),
  ]);
  return lists.flat();
}

/** A file with users and without ACLs needs neither an authorizer nor the permission to list ACLs. */
function noneIfRefused(error: unknown): [] {
  if (error instanceof KafkaError && !error.retriable) return [];
  throw error;
}

async function topicLeftovers(admin: Admin, { topics }: DesiredState, project: string): Promise<Leftover[]> {
  const others = (await admin.listTopics()).map(({ name }) => name).filter((name) => !topics.has(name));
  if (others.length === 0) return [];
  const resources = others.map((name) => ({ type: "topic" as const, name }));
  const described = await admin.describeConfigs(resources, { keys: [projectSetting] });
  return others
    .filter((_, at) => described[at]!.entries.some(({ name, value }) => name === projectSetting && value === project))
    .map((name) => ({
      kind: "topic",
      name,
      text: `${notDeclared(project)}, and it keeps its records`,
      removal: `write \`${name}: absent\` under topics; to keep it, run \`blum topic alter ${name} --unset ${projectSetting}\``,
    }));
}

/**
 * Gives the project's name to its topics that have none, such as those that an earlier release has made. Apache Kafka
 * does not have the setting, and a user may lack the permission. Such a topic stays without the name.
 */
export async function labelTopics(admin: Admin, { topics }: DesiredState, project: string): Promise<void> {
  const declared = [...topics].flatMap(([name, topic]) => (topic === "absent" ? [] : { type: "topic" as const, name }));
  if (declared.length === 0) return;
  const described = await admin.describeConfigs(declared, { keys: [projectSetting] }).catch(noneIfFailed);
  const changes = [{ name: projectSetting, operation: "set", value: project } as const];
  const unlabelled = declared
    .filter((_, at) => described[at]?.error === null && described[at].entries.every(({ value }) => !value))
    .map((resource) => ({ ...resource, changes }));
  if (unlabelled.length > 0) await admin.alterConfigs(unlabelled).catch(noneIfFailed);
}

/** The changes have been made by now, and the next apply labels what this one could not. */
function noneIfFailed(error: unknown): [] {
  if (error instanceof KafkaError) return [];
  throw error;
}

/** A table's writer chooses these for its topic. */
const settingsOfTables = ["cleanup.policy", "segment.bytes"];

/** Whether one of Blumfeld's parts has set this, and not a user. */
function isAutomatic(type: string, name: string, entries: readonly ConfigEntry[]): boolean {
  if (bookkeepingSettings.includes(name) || name.includes(".replication.throttled.")) return true;
  if (type === "broker") return name === "min.insync.replicas";
  return settingsOfTables.includes(name) && entries.some((entry) => entry.name === tableSetting && entry.value);
}

async function settingLeftovers(
  admin: Admin,
  type: "topic" | "broker" | "group",
  wanted: ReadonlyMap<string, Settings>,
): Promise<Leftover[]> {
  if (wanted.size === 0) return [];
  const described = await admin.describeConfigs([...wanted.keys()].map((name) => resourceOf(type, name)));
  return [...wanted].flatMap(([name, settings], at) => {
    const { entries } = described[at]!;
    // A broker also shows the values that are set for all brokers.
    const isInherited = ({ source }: ConfigEntry) => name !== "default" && source === "dynamic-default-broker";
    return entries
      .filter((entry) => isOwn(type, entry) && !isInherited(entry) && !(entry.name in settings))
      .filter((entry) => !isAutomatic(type, entry.name, entries))
      .map((entry) => valueLeftover(type, name, entry.name, entry.value));
  });
}

const valueLeftover = (kind: string, name: string, setting: string, value: unknown): Leftover => ({
  kind,
  name,
  text: `${setting}${value === null ? "" : `=${value}`} is not in the file, and still applies`,
  removal: `write \`${setting}: null\``,
});

async function aclLeftovers(admin: Admin, { absentAcls, acls, users }: DesiredState): Promise<Leftover[]> {
  const declared = acls.flatMap((text) => aclsOf(text));
  const principals = new Set([
    ...declared.map((acl) => acl.principal),
    ...[...users.keys()].map((name) => `User:${name}`),
  ]);
  if (principals.size === 0) return [];
  const named = new Set([...declared, ...absentAcls.flatMap((text) => aclsOf(text, anyAcl))].map(aclText));
  return (await admin.describeAcls())
    .filter((acl) => principals.has(acl.principal) && !named.has(aclText(acl)))
    .map((acl) => ({
      kind: "acl",
      name: aclText(acl),
      text: "it is not in the file, and still applies",
      removal: "list it under absentAcls",
    }));
}

async function quotaLeftovers(admin: Admin, { quotas }: DesiredState): Promise<Leftover[]> {
  if (quotas.length === 0) return [];
  return (await admin.describeQuotas()).flatMap(({ entity, values }) => {
    const declared = quotas.filter((quota) => quotaName(quota.entity) === quotaName(entity));
    return Object.entries(values)
      .filter(([quota]) => declared.length > 0 && !declared.some((each) => quota in each.values))
      .map(([quota, value]) => valueLeftover("quota", quotaName(entity), quota, value));
  });
}
