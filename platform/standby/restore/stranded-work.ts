// Names the work that cannot continue where it was, because a restore has brought back only some of what it needs.
import { KafkaError } from "@blumfeld/client";
import { defaultSecretsTopic } from "@blumfeld/core/security";
import { type Cluster, type Problem, someNames } from "../base/index.ts";
import { orRefusal, userKind } from "../inventory/index.ts";
import type { RestorePlan } from "./plan.ts";

/** The topic with a service's work, and the others on which that work depends. */
const services = [
  { work: "Connectors", topic: "connect-configs", needs: ["connect-offsets", defaultSecretsTopic] },
  { work: "SQL jobs", topic: "_sql_jobs", needs: ["_sql_checkpoints", defaultSecretsTopic] },
];

/** `omissions` is what the inventory has not restored. */
export function ownerRemarks(restored: readonly string[], omissions: readonly Problem[]): string[] {
  if (!omissions.some(({ subject }) => subject.startsWith("users"))) return [];
  return services
    .filter(({ topic }) => restored.includes(topic))
    .map(({ work }) => `${work} run as their owners, so those of a user that this cluster lacks cannot continue.`);
}

/**
 * Warns before a restore that brings the work of users into a cluster that is reached without a login, and lacks them.
 * `names` has the names that the restored topics get.
 */
export async function missingLoginsRemark(
  { admin, options }: Cluster,
  { state }: Pick<RestorePlan, "state">,
  names: readonly string[],
): Promise<string | null> {
  const users = state?.items[userKind.id]?.map(([name]) => name) ?? [];
  const bringsWork = names.some((name) =>
    /^(connect-configs|_confluent-ksql-.*_(command_topic|blumfeld_commands))$/.test(name),
  );
  if (users.length === 0 || !bringsWork || options.sasl !== undefined || options.tls !== undefined) return null;
  const present = await orRefusal(admin.describeUsers());
  if (present instanceof KafkaError) return null;
  const lacking = users.filter((user) => !present.some(({ name }) => name === user));
  if (lacking.length === 0) return null;
  return `The backup is of a cluster with logins, but this one is used without them. The users ${someNames(lacking)} do not come back, so their connectors and ksqlDB queries will fail. To keep those running, restore into a cluster with logins, as with \`blum start --secure --restore PLACE\`.`;
}

/** `absent` has the topics that the source had, and that the cluster still lacks after the restore. */
export function strandedRemarks(
  restored: readonly string[],
  groups: readonly string[],
  absent: readonly string[],
): string[] {
  const ofServices = services
    .filter(({ topic }) => restored.includes(topic))
    .map(({ needs, work }) => ({ work, lacking: needs.filter((name) => absent.includes(name)) }));
  // Streams and ksqlDB name their own topics after their group.
  const internal = absent.filter((name) => /-(changelog|repartition)$/.test(name));
  const ofGroups = groups.map((id) => ({
    work: `The application ${id}`,
    lacking: internal.filter((name) => name.startsWith(`${id}-`)),
  }));
  return [...ofServices, ...ofGroups]
    .filter(({ lacking }) => lacking.length > 0)
    .map(
      ({ lacking, work }) =>
        `${work} cannot continue correctly without ${someNames(lacking)}, which this restore leaves out.`,
    );
}
