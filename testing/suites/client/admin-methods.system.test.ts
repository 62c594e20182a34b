// docs/apps/client/admin.md must list an equivalent for each method of Java's admin client. The method names are those
// of the interface in kafka-clients 4.3.0, as javap prints it.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";

const page = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..", "docs", "apps", "client", "admin.md");
const javaMethods =
  `abortTransaction addRaftVoter alterClientQuotas alterConsumerGroupOffsets alterPartitionReassignments alterReplicaLogDirs alterShareGroupOffsets
alterStreamsGroupOffsets alterUserScramCredentials createAcls createDelegationToken createPartitions createTopics deleteAcls deleteConsumerGroupOffsets
deleteConsumerGroups deleteRecords deleteShareGroupOffsets deleteShareGroups deleteStreamsGroupOffsets deleteStreamsGroups deleteTopics describeAcls
describeClassicGroups describeClientQuotas describeCluster describeConfigs describeConsumerGroups describeDelegationToken describeFeatures describeLogDirs
describeMetadataQuorum describeProducers describeReplicaLogDirs describeShareGroups describeStreamsGroups describeTopics describeTransactions
describeUserScramCredentials electLeaders expireDelegationToken fenceProducers forceTerminateTransaction incrementalAlterConfigs listClientMetricsResources
listConfigResources listConsumerGroupOffsets listConsumerGroups listGroups listOffsets listPartitionReassignments listShareGroupOffsets listStreamsGroupOffsets
listTopics listTransactions removeMembersFromConsumerGroup removeRaftVoter renewDelegationToken unregisterBroker unregisterController updateFeatures`.split(
    /\s+/,
  );

test("every call of Java's admin client has its own here", () => {
  const rows = [...readFileSync(page, "utf8").matchAll(/^\| (`.*`) \| (`.*`) \|$/gm)].map(([, java, here]) =>
    [java!, here!].map((cell) => [...cell.matchAll(/`(\w+)`/g)].map(([, name]) => name!)),
  );
  expect(rows.flatMap(([java]) => java!).sort()).toEqual(javaMethods);
  const missing = rows.flatMap(([, here]) => here!).filter((name) => !(name in Admin.prototype));
  expect(missing).toEqual([]);
});
