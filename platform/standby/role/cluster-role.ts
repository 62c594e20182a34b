// Reads and changes the role of a cluster, and waits until its services have followed.
import { sleep } from "@blumfeld/core/base";
import { type ClusterRole, roleCheckMs, roleSetting } from "@blumfeld/core/model";
import { type Cluster, CopyFailure, isRefusal, registryTopic, throwFirst } from "../base/index.ts";
import { activeServiceGroups, serviceTopicsOf } from "./service-traces.ts";

const pauseMs = 200;
/** A little more than the session of a member that was killed. Other projects' services never leave. */
export const stopMsMax = 50_000;

export const roleOf = async ({ admin }: Cluster): Promise<ClusterRole> =>
  (await admin.describeCluster()).role ?? "primary";

const alterationFor = (role: ClusterRole) =>
  ({ type: "broker", name: "", changes: [{ name: roleSetting, operation: "set", value: role }] }) as const;

/** False for Apache Kafka, for release 0.4, and for a user who may not change the cluster's settings. */
export async function canSetRole({ admin }: Cluster): Promise<boolean> {
  const { nodes } = await admin.describeCluster();
  const brokers = nodes.map(({ nodeId }) => ({ type: "broker", name: String(nodeId) }) as const);
  const described = await admin.describeConfigs(brokers, { keys: [roleSetting] });
  throwFirst(described.filter(({ error }) => error !== null && !isRefusal(error)));
  // Apache Kafka lists a setting that it does not know without its value.
  if (!described.every(({ entries }) => entries.some(({ name, value }) => name === roleSetting && value))) return false;
  const [trial] = await admin.alterConfigs([alterationFor("primary")], { validateOnly: true });
  return trial?.error === null;
}

export async function setRole(cluster: Cluster, role: ClusterRole): Promise<void> {
  throwFirst(await cluster.admin.alterConfigs([alterationFor(role)]));
  if (await becomesTrue(cluster, cluster.timeoutMs, async () => (await roleOf(cluster)) === role)) return;
  throw new CopyFailure(
    `the cluster at ${cluster.address} has not become a ${role}`,
    `remove ${roleSetting} from the dynamic settings of its single brokers`,
  );
}

/** Makes the cluster a standby. Returns whether its services have stopped in time. */
export async function stopServices(cluster: Cluster, withRegistry = false): Promise<boolean> {
  if ((await roleOf(cluster)) !== "standby") {
    await setRole(cluster, "standby");
    // A service that has no work yet may be in no group, and must notice the role before it gets any.
    await sleep(cluster.timers, roleCheckMs + pauseMs);
  }
  return await becomesTrue(
    cluster,
    stopMsMax,
    async () => (await activeServiceGroups(cluster, withRegistry)).length === 0,
  );
}

/** Stops the services, and deletes those of their topics that nobody has used and that copies are about to replace. */
export async function makeRoomForCopies(cluster: Cluster, isCopied: (topic: string) => boolean): Promise<void> {
  const withRegistry = isCopied(registryTopic) && (await serviceTopicsOf(cluster)).unused.includes(registryTopic);
  // A service that still runs could be used at any moment. Its topics stay, and the copy reports them as taken.
  if (!(await stopServices(cluster, withRegistry))) return;
  const names = (await serviceTopicsOf(cluster)).unused.filter(isCopied);
  if (names.length === 0) return;
  // By their ids, because a second process may have created the copies meanwhile.
  const ids = names.map((name) => cluster.topics.get(name)!.id);
  const results = await cluster.admin.deleteTopics(ids.map((id) => ({ id })));
  throwFirst(results.filter(({ error }) => error?.code !== "UNKNOWN_TOPIC_ID"));
  await becomesTrue(cluster, cluster.timeoutMs, async () => {
    await cluster.refresh();
    return ![...cluster.topics.values()].some(({ id }) => ids.includes(id));
  });
}

export async function becomesTrue(
  { clock, timers }: Cluster,
  waitMs: number,
  look: () => Promise<boolean>,
): Promise<boolean> {
  const untilMs = clock.monotonicMs() + waitMs;
  while (!(await look())) {
    if (clock.monotonicMs() >= untilMs) return false;
    await sleep(timers, pauseMs);
  }
  return true;
}
