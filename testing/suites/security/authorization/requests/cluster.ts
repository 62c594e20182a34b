// The requests of the authorization matrix about the cluster: settings, ACLs, quotas, users, tokens, features and the quorum.
import type { Uuid } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { AclOperation, AclPattern, AclPermission, ResourceType } from "@blumfeld/core/security";
import { groups, tokenOwner, topics } from "../resources.ts";
import { type MatrixRequest, request } from "./request.ts";

/** The numbers of resource types in DescribeConfigs and similar requests. */
const configType = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32 } as const;
const loggerName = "kafka.server.KafkaApis";
const settings = [
  { resourceType: configType.topic, resourceName: topics.own, name: "retention.ms", value: "60000" },
  { resourceType: configType.topic, resourceName: topics.foreign, name: "retention.ms", value: "60000" },
  { resourceType: configType.topic, resourceName: topics.absent, name: "retention.ms", value: "60000" },
  { resourceType: configType.broker, resourceName: "1", name: "log.retention.ms", value: "60000" },
  { resourceType: configType.broker, resourceName: "", name: "log.retention.ms", value: "60000" },
  { resourceType: configType.group, resourceName: groups.own, name: "consumer.heartbeat.interval.ms", value: "5000" },
  {
    resourceType: configType.group,
    resourceName: groups.foreign,
    name: "consumer.heartbeat.interval.ms",
    value: "5000",
  },
  { resourceType: configType.clientMetrics, resourceName: "watch", name: "interval.ms", value: "60000" },
];

const configRequests: readonly MatrixRequest[] = [
  request(ApiKey.DescribeConfigs, "", () => ({
    resources: settings.map(({ resourceType, resourceName, name }) => ({
      resourceType,
      resourceName,
      configurationKeys: [name],
    })),
  })),
  request(ApiKey.DescribeConfigs, "of loggers", () => ({
    resources: [{ resourceType: configType.brokerLogger, resourceName: "1", configurationKeys: [loggerName] }],
  })),
  request(ApiKey.AlterConfigs, "only tried", () => ({
    // AlterConfigs resets all settings of a resource except those that the request names. For the resource with an empty name, which has the default settings
    // of all brokers, this would reset `min.insync.replicas`. Apache Kafka refuses that, while Blumfeld keeps the value (KIP-966). So leave this resource out.
    resources: settings
      .filter(({ resourceName }) => resourceName !== "")
      .map(({ name, value, ...resource }) => ({ ...resource, configs: [{ name, value }] })),
    validateOnly: true,
  })),
  request(ApiKey.IncrementalAlterConfigs, "only tried", () => ({
    resources: settings.map(({ name, value, ...resource }) => ({
      ...resource,
      configs: [{ name, value, configOperation: 0 }],
    })),
    validateOnly: true,
  })),
  request(ApiKey.IncrementalAlterConfigs, "of loggers", () => ({
    resources: [
      {
        resourceType: configType.brokerLogger,
        resourceName: "1",
        configs: [{ name: loggerName, value: "WARN", configOperation: 0 }],
      },
    ],
    validateOnly: true,
  })),
  request(ApiKey.ListConfigResources, "", () => ({ resourceTypes: [configType.topic, configType.group] })),
  request(ApiKey.ListConfigResources, "in version 0", () => ({}), { version: 0 }),
];

/** An ACL that exists already and allows everyone (User:*) to read a topic. */
const entry = {
  resourceType: ResourceType.Topic,
  resourceName: topics.open,
  resourcePatternType: AclPattern.Literal,
  principal: "User:*",
  host: "*",
  operation: AclOperation.Read,
  permissionType: AclPermission.Allow,
};
const filter = {
  resourceTypeFilter: entry.resourceType,
  resourceNameFilter: entry.resourceName,
  patternTypeFilter: AclPattern.Literal,
  principalFilter: entry.principal,
  hostFilter: null,
  operation: AclOperation.Any,
  permissionType: 1,
};

const aclRequests: readonly MatrixRequest[] = [
  request(ApiKey.DescribeAcls, "", () => filter),
  request(ApiKey.CreateAcls, "", () => ({ creations: [entry, { ...entry, principal: "nobody's" }] })),
  request(ApiKey.DeleteAcls, "", () => ({ filters: [{ ...filter, principalFilter: "User:gone" }] })),
];

const user = [{ entityType: "user", entityName: "alice" }];

const userRequests: readonly MatrixRequest[] = [
  request(ApiKey.DescribeClientQuotas, "", () => ({
    components: [{ entityType: "user", matchType: 0, match: "alice" }],
    strict: false,
  })),
  request(ApiKey.AlterClientQuotas, "only tried", () => ({
    entries: [{ entity: user, ops: [{ key: "producer_byte_rate", value: 1000, remove: false }] }],
    validateOnly: true,
  })),
  request(ApiKey.DescribeUserScramCredentials, "", () => ({ users: [{ name: "alice" }] })),
  // Asks for all users with an empty list and not with null: if a client without permission sends null, Apache Kafka never answers.
  request(ApiKey.DescribeUserScramCredentials, "of all", () => ({ users: [] })),
  request(ApiKey.AlterUserScramCredentials, "", () => ({
    deletions: [{ name: "alice", mechanism: 1 }],
    upsertions: [],
  })),
];

const stranger = { principalType: "User", principalName: "stranger" };

const tokenRequests: readonly MatrixRequest[] = [
  request(ApiKey.DescribeDelegationToken, "of all", () => ({ owners: null })),
  request(ApiKey.DescribeDelegationToken, "of one owner", () => ({
    owners: [{ principalType: "User", principalName: tokenOwner }],
  })),
  request(ApiKey.DescribeDelegationToken, "of nobody", () => ({ owners: [stranger] })),
  request(ApiKey.RenewDelegationToken, "", ({ state }) => ({ hmac: state.hmac, renewPeriodMs: -1 })),
  request(ApiKey.RenewDelegationToken, "that is not there", () => ({ hmac: Buffer.from("none"), renewPeriodMs: -1 })),
  request(ApiKey.ExpireDelegationToken, "", ({ state }) => ({ hmac: state.hmac, expiryTimePeriodMs: 3_600_000 })),
];

/** These requests come after all requests that list tokens, because each creates a token. */
export const createTokenRequests: readonly MatrixRequest[] = [
  request(ApiKey.CreateDelegationToken, "of one's own", () => ({
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: [],
    maxLifetimeMs: -1,
  })),
  request(ApiKey.CreateDelegationToken, "for another", () => ({
    ownerPrincipalType: "User",
    ownerPrincipalName: tokenOwner,
    renewers: [],
    maxLifetimeMs: -1,
  })),
  request(ApiKey.CreateDelegationToken, "for a stranger", () => ({
    ownerPrincipalType: "User",
    ownerPrincipalName: "stranger",
    renewers: [],
    maxLifetimeMs: -1,
  })),
];

const nodeRequests: readonly MatrixRequest[] = [
  request(ApiKey.ApiVersions, "", () => ({}), { version: 2 }),
  request(ApiKey.DescribeCluster, "", () => ({ includeClusterAuthorizedOperations: true, endpointType: 1 })),
  request(ApiKey.DescribeCluster, "with fenced brokers", () => ({
    includeClusterAuthorizedOperations: false,
    endpointType: 1,
    includeFencedBrokers: true,
  })),
  request(ApiKey.DescribeQuorum, "", () => ({
    topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }],
  })),
  request(ApiKey.UpdateFeatures, "only tried", () => ({
    featureUpdates: [{ feature: "no.such.feature", maxVersionLevel: 1, upgradeType: 1 }],
    validateOnly: true,
  })),
  request(ApiKey.UnregisterBroker, "", () => ({ brokerId: 77 })),
  request(ApiKey.UnregisterController, "", () => ({ controllerId: 77 })),
  request(ApiKey.AddRaftVoter, "", () => ({
    clusterId: null,
    timeoutMs: 1000,
    voterId: 77,
    voterDirectoryId: "dm90ZXItZGlyZWN0b3J5IQ" as Uuid,
    listeners: [{ name: "CONTROLLER", host: "127.0.0.1", port: 1 }],
  })),
  request(ApiKey.RemoveRaftVoter, "", () => ({
    clusterId: null,
    voterId: 77,
    voterDirectoryId: "dm90ZXItZGlyZWN0b3J5IQ" as Uuid,
  })),
  request(ApiKey.GetTelemetrySubscriptions, "", () => ({ clientInstanceId: "AAAAAAAAAAAAAAAAAAAAAA" as Uuid })),
  request(ApiKey.PushTelemetry, "", ({ index }) => ({
    // Each principal pushes its metrics under a client instance id of its own. With a shared id, the broker would refuse them, because one client would push
    // too often.
    clientInstanceId: Buffer.alloc(16, index + 1).toString("base64url") as Uuid,
    subscriptionId: 1,
    terminating: false,
    compressionType: 0,
    metrics: Buffer.alloc(0),
  })),
];

export const clusterRequests: readonly MatrixRequest[] = [
  ...nodeRequests,
  ...configRequests,
  ...aclRequests,
  ...userRequests,
  ...tokenRequests,
];
