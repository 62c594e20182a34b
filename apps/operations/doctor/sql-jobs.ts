// Finds the SQL jobs that the cluster stores and that no gateway runs. No gateway could report them.
import type { Admin } from "@blumfeld/client";
import { type Finding, problem } from "@blumfeld/core/base/findings";
import { sqlGatewaysGroup, sqlJobsTopic } from "@blumfeld/core/security";
import { readTable } from "@blumfeld/service/read-table";

/** The fields that are needed of the records `gateway/GROUP` and `job/GROUP/ID`. */
interface StoredFacts {
  readonly clientId?: string;
  readonly chain?: unknown;
  readonly kept?: unknown;
}

/** Finds nothing in a standby, and for a user who may not see the topic or the gateways. */
export async function checkSqlJobs(admin: Admin): Promise<Finding[]> {
  const records = new Map<string, StoredFacts>();
  await readTable(admin, sqlJobsTopic, (key, value) => records.set(String(key), JSON.parse(value ?? "{}")));
  if (records.size === 0 || (await admin.describeCluster()).role === "standby") return [];
  const { error, members } = (await admin.describeGroups([sqlGatewaysGroup]))[0]!;
  if (error?.code === "GROUP_AUTHORIZATION_FAILED") return [];
  if (error !== null && error.code !== "GROUP_ID_NOT_FOUND") throw error;
  return sqlJobFindings(records, members);
}

export function sqlJobFindings(
  records: ReadonlyMap<string, StoredFacts>,
  members: readonly { readonly clientId: string }[],
): Finding[] {
  const counts = new Map<string, number>();
  for (const [key, { chain, kept }] of records) {
    const group = key.slice("job/".length, key.lastIndexOf("/"));
    const isRun = members.some(({ clientId }) => clientId === records.get(`gateway/${group}`)?.clientId);
    if (chain && !kept && !isRun) counts.set(group, (counts.get(group) ?? 0) + 1);
  }
  return [...counts].map(([group, count]) =>
    problem(
      "SQL jobs",
      `no gateway runs the ${count === 1 ? "SQL job" : `${count} SQL jobs`} of the group ${group}`,
      `start one: blum sql start --set state.dir=FOLDER --set sql-gateway.group.id=${group}`,
    ),
  );
}
