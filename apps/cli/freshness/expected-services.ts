// The services that a cluster is meant to have. Without this, one that has died would look like one that never existed.
import type { Admin } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";

const servicesSetting = "blumfeld.services";

/** Empty for Apache Kafka, and for a user who may not read the brokers' settings. */
export async function expectedServices(admin: Admin): Promise<ReadonlySet<string>> {
  const briefly = { timeoutMs: 5000 };
  const { nodes } = await admin.describeCluster(briefly);
  const brokers = nodes.map(({ nodeId }) => ({ type: "broker" as const, name: String(nodeId) }));
  const described = await admin.describeConfigs(brokers, { ...briefly, keys: [servicesSetting] });
  const entries = described.flatMap((broker) => broker.entries).filter(({ name }) => name === servicesSetting);
  return new Set(entries.flatMap(({ value }) => commaList(value ?? "")));
}
