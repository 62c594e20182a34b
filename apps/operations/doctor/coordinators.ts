// Finds the coordinators' topics that cannot be created, because they need more brokers than the cluster has.
import type { Admin } from "@blumfeld/client";
import { type Finding, problem, warning } from "@blumfeld/core/base/findings";
import { consumerOffsetsTopic, shareGroupStateTopic, transactionStateTopic } from "@blumfeld/core/model";

/** Many clusters never use transactions or share groups, so these get only a warning. */
const coordinators = [
  {
    topic: consumerOffsetsTopic,
    setting: "offsets.topic.replication.factor",
    users: "consumer groups and the services",
    finding: problem,
  },
  {
    topic: transactionStateTopic,
    setting: "transaction.state.log.replication.factor",
    users: "transactions",
    finding: warning,
  },
  {
    topic: shareGroupStateTopic,
    setting: "share.coordinator.state.topic.replication.factor",
    users: "share groups",
    finding: warning,
  },
];

/** Reads only settings and metadata, because a request for a coordinator would create its topic. */
export async function checkCoordinators(
  admin: Pick<Admin, "describeConfigs" | "describeTopics">,
  brokers: readonly { readonly nodeId: number; readonly isFenced: boolean | null }[],
): Promise<Finding[]> {
  const described = await admin.describeTopics(coordinators.map(({ topic }) => topic));
  const missing = coordinators.filter((_, at) => described[at]!.error?.code === "UNKNOWN_TOPIC_OR_PARTITION");
  const running = brokers.find(({ isFenced }) => !isFenced);
  if (missing.length === 0 || running === undefined) return [];
  const keys = missing.map(({ setting }) => setting);
  const { entries, error } = (
    await admin.describeConfigs([{ type: "broker", name: String(running.nodeId) }], { keys })
  )[0]!;
  // A topic that nobody has needed yet is normal, so a user who may not see the settings gets no finding.
  if (error?.code === "CLUSTER_AUTHORIZATION_FAILED") return [];
  if (error !== null) throw error;
  return missing.flatMap(({ finding, setting, topic, users }) => {
    const replicas = Number(entries.find(({ name }) => name === setting)?.value ?? 0);
    if (replicas <= brokers.length) return [];
    return finding(
      "coordinators",
      `${users} have to wait: ${topic} cannot be created, because it needs ${replicas} brokers and the cluster has ${brokers.length}`,
      `start the missing brokers, or lower ${setting} and restart the brokers`,
    );
  });
}
