// Short forms of what the inventory's tests do to clusters, whether these are simulated or real.
import type { Acl, ConfigResourceType } from "@blumfeld/client";
import type { Finding } from "@blumfeld/core/base/findings";
import { allTopics, type Cluster, type Problem, throwFirst } from "../../base/index.ts";
import { StateWriter } from "../../state/index.ts";
import { compareState, type SyncParts, syncState } from "../index.ts";
import type { ItemKind } from "../kind.ts";

export const someTopics = (...topics: string[]) => ({ selection: { topics, excluded: [] } });

export const linesOf = (findings: readonly Finding[]): string[] =>
  findings.map(({ check, level, nextStep, text }) => `${level} ${check}: ${text}${nextStep ? ` [${nextStep}]` : ""}`);

export const problemLines = (problems: readonly Problem[]): string[] =>
  problems.map(({ kind, repair, subject, text }) => `${kind} ${subject}: ${text}${repair ? ` [${repair}]` : ""}`);

/** Null removes a setting. */
export async function configure(
  { admin }: Cluster,
  type: ConfigResourceType,
  resource: string,
  settings: Record<string, string | null>,
): Promise<void> {
  const changes = Object.entries(settings).map(([name, value]) =>
    value === null ? ({ name, operation: "delete" } as const) : ({ name, operation: "set", value } as const),
  );
  throwFirst(await admin.alterConfigs([{ type, name: resource, changes }]));
}

export async function setQuota({ admin }: Cluster, user: string | null, rate: number | null): Promise<void> {
  throwFirst(await admin.alterQuotas([{ entity: { user }, values: { producer_byte_rate: rate } }]));
}

/** `line`: such as `allow ana read topic:orders`. */
export function aclOf(line: string): Acl {
  const [permission, user, operation, resourceType, name = "kafka-cluster"] = line.split(/[ :]/);
  const resourceName = name.replace(/(.)\*$/, "$1");
  const patternType = resourceName === name ? "literal" : "prefixed";
  return {
    permission,
    principal: `User:${user}`,
    operation,
    resourceType,
    resourceName,
    patternType,
    host: "*",
  } as Acl;
}

export const itemsOf = async (kind: ItemKind, cluster: Cluster): Promise<Record<string, string>> =>
  Object.fromEntries([...(await kind.read(cluster, false))].map(([key, value]) => [kind.nameOf(key), value]));

/** The state of a standby, without the copying of records. */
export function stateOf(source: Cluster, target: Cluster) {
  const state = new StateWriter(target);
  const partsWith = async (more: Partial<SyncParts>): Promise<SyncParts> => {
    await Promise.all([source.refresh(), target.refresh(), state.read()]);
    const topics = new Set(source.topics.keys());
    return { source, target, state, topics, selection: allTopics, copiesAcls: true, isTargetInUse: false, ...more };
  };
  return {
    state,
    sync: async (more: Partial<SyncParts> = {}) => problemLines(await syncState(await partsWith(more))),
    compare: async (check: RegExp, more: Partial<SyncParts> = {}) =>
      linesOf((await compareState(await partsWith(more))).filter((finding) => check.test(finding.check))),
  };
}
