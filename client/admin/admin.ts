// The admin client. A call about several items resolves with one result per item; if an item was refused, the `error` of its result says why. A call about one
// item rejects if the item is refused.
//
//   const admin = new Admin({ bootstrapServers: "localhost:9092" });
//   await admin.createTopic({ name: "orders", partitions: 6 });
//   for (const topic of await admin.listTopics()) console.log(topic.name, topic.partitions);
//   await admin.close();
import type { ApiKey, RequestInitOf, ResponseOf } from "@blumfeld/core/protocol";
import { clientError } from "../base/errors.ts";
import type { OffsetAnswer } from "../base/offset-lookup.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import { type ClientOptions, checkOptionNames } from "../connection/options.ts";
import { type LogPart, type LogReadOptions, type LogRequest, readLogs } from "../log/log-reading.ts";
import * as acls from "./acls.ts";
import { startAddedPartitions, type TopicGrowth } from "./added-partitions.ts";
import { AdminCalls, type CallOptions, type ItemResult, type RequestForm, throwItem } from "./calls.ts";
import * as cluster from "./cluster.ts";
import * as configs from "./configs.ts";
import * as damage from "./damage.ts";
import { type RemovedMember, removeMembers } from "./group-members.ts";
import { listOffsetsOfGroups, type OffsetsOfGroup } from "./group-offsets.ts";
import * as groups from "./groups.ts";
import * as nodes from "./nodes.ts";
import * as quotas from "./quotas.ts";
import * as records from "./records.ts";
import * as replicas from "./replicas.ts";
import * as shareGroups from "./share-groups.ts";
import * as streamsGroups from "./streams-groups.ts";
import * as tokens from "./tokens.ts";
import * as topics from "./topics.ts";
import { transactionObstacle } from "./transaction-obstacle.ts";
import * as transactions from "./transactions.ts";
import * as users from "./users.ts";

type ValidateOptions = CallOptions & { readonly validateOnly?: boolean };

/** The node that `request` sends its request to: any broker, the controller, the node with this id, or the coordinator of this group. */
export type RequestTarget = "any" | "controller" | { readonly nodeId: number } | { readonly groupId: string };

/** Kafka's admin client: topics, configurations, groups, access control and the cluster. Connects at the first call. */
export class Admin implements AsyncDisposable {
  readonly #cluster: ClusterClient;
  readonly #calls: AdminCalls;
  readonly #options: ClientOptions;

  /** Connects at the first call. Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: ClientOptions) {
    checkOptionNames(options, {});
    this.#options = options;
    this.#cluster = new ClusterClient(options, { allowAutoTopicCreation: false, topicIdleMsMax: 300_000 });
    this.#calls = new AdminCalls(this.#cluster);
  }

  /** Lists all topics. */
  listTopics(options: CallOptions = {}): Promise<topics.ListedTopic[]> {
    return topics.listTopics(this.#calls, options);
  }

  /** Describes the partitions, leaders and replicas of these topics. */
  describeTopics(list: readonly topics.TopicRef[], options: CallOptions = {}): Promise<topics.TopicDescription[]> {
    return topics.describeTopics(this.#calls, list, options);
  }

  /**
   * Describes every topic of the cluster, some thousand partitions at a time, so that a large cluster takes little memory.
   *
   * @example for await (const page of admin.describeAllTopics()) for (const { name } of page) console.log(name);
   */
  describeAllTopics(options: CallOptions = {}): AsyncGenerator<readonly topics.TopicDescription[]> {
    return topics.describeAllTopics(this.#calls, options);
  }

  /** Creates topics. Each result says whether its topic was created. */
  createTopics(list: readonly topics.NewTopic[], options: ValidateOptions = {}): Promise<topics.CreatedTopic[]> {
    return topics.createTopics(this.#calls, list, options);
  }

  /** Creates one topic. Rejects if that fails. */
  async createTopic(topic: topics.NewTopic, options: ValidateOptions = {}): Promise<topics.CreatedTopic> {
    const [created] = await this.createTopics([topic], options);
    throwItem(created!);
    return created!;
  }

  /** Deletes topics with all their records. If you give a topic's id, you cannot delete a newer topic of the same name by mistake. */
  deleteTopics(list: readonly topics.TopicRef[], options: CallOptions = {}): Promise<topics.DeletedTopic[]> {
    return topics.deleteTopics(this.#calls, list, options);
  }

  /** Deletes one topic. Rejects if that fails. */
  async deleteTopic(topic: topics.TopicRef, options: CallOptions = {}): Promise<void> {
    const [deleted] = await this.deleteTopics([topic], options);
    throwItem(deleted!);
  }

  /** Adds partitions to topics. Afterwards, many keys are mapped to a different partition than before. */
  createPartitions(
    list: readonly topics.NewPartitions[],
    options: ValidateOptions = {},
  ): Promise<topics.DeletedTopic[]> {
    return topics.createPartitions(this.#calls, list, options);
  }

  /** Describes the configuration of topics, brokers, groups and other resources. */
  describeConfigs(
    resources: readonly configs.ConfigResource[],
    options: configs.DescribeConfigsOptions = {},
  ): Promise<configs.DescribedConfigs[]> {
    return configs.describeConfigs(this.#calls, resources, options);
  }

  /** Changes single settings and leaves the others as they are. */
  alterConfigs(
    alterations: readonly configs.ConfigAlteration[],
    options: ValidateOptions = {},
  ): Promise<configs.AlteredConfigs[]> {
    return configs.alterConfigs(this.#calls, alterations, options);
  }

  /** Lists resources by type: all topics and brokers, and those groups and client metrics subscriptions that have settings of their own. */
  listConfigResources(
    types: readonly configs.ConfigResourceType[] = [],
    options: CallOptions = {},
  ): Promise<configs.ConfigResource[]> {
    return configs.listConfigResources(this.#calls, types, options);
  }

  /** Describes the brokers or the controllers, and names the controller. */
  describeCluster(options: cluster.DescribeClusterOptions = {}): Promise<cluster.ClusterDescription> {
    return cluster.describeCluster(this.#calls, options);
  }

  /** Describes the metadata quorum: its leader, voters and observers. */
  describeQuorum(options: CallOptions = {}): Promise<cluster.QuorumDescription> {
    return cluster.describeQuorum(this.#calls, options);
  }

  /** Describes the cluster's features and their levels. With `nodeId`: as that node reports them. */
  describeFeatures(options: CallOptions & { readonly nodeId?: number } = {}): Promise<cluster.FeaturesDescription> {
    return cluster.describeFeatures(this.#calls, options);
  }

  /** Upgrades or downgrades features. Either all updates are applied or none. */
  updateFeatures(updates: readonly cluster.FeatureUpdate[], options: ValidateOptions = {}): Promise<void> {
    return cluster.updateFeatures(this.#calls, updates, options);
  }

  /** Lists the access control entries that match the filter. */
  describeAcls(filter: acls.AclFilter = {}, options: CallOptions = {}): Promise<acls.Acl[]> {
    return acls.describeAcls(this.#calls, filter, options);
  }

  /** Creates access control entries. */
  createAcls(list: readonly acls.Acl[], options: CallOptions = {}): Promise<acls.CreatedAcl[]> {
    return acls.createAcls(this.#calls, list, options);
  }

  /** Deletes every access control entry that matches one of the filters. An empty filter matches all. */
  deleteAcls(filters: readonly acls.AclFilter[], options: CallOptions = {}): Promise<acls.DeletedAcls[]> {
    return acls.deleteAcls(this.#calls, filters, options);
  }

  /** Describes the quotas of users, client ids and addresses. */
  describeQuotas(options: CallOptions = {}): Promise<quotas.ClientQuota[]> {
    return quotas.describeQuotas(this.#calls, options);
  }

  /** Changes quotas. Each entity may occur only once in `changes`. Quotas that are not named stay as they are. */
  alterQuotas(changes: readonly quotas.QuotaChange[], options: ValidateOptions = {}): Promise<quotas.AlteredQuota[]> {
    return quotas.alterQuotas(this.#calls, changes, options);
  }

  /** Lists these users and the SCRAM mechanisms for which they have credentials. `names` null: every user that has SCRAM credentials. */
  describeUsers(names: readonly string[] | null = null, options: CallOptions = {}): Promise<users.ScramUser[]> {
    return users.describeUsers(this.#calls, names, options);
  }

  /** Creates users with SCRAM credentials, or changes their passwords. */
  setUserPasswords(list: readonly users.ScramPassword[], options: CallOptions = {}): Promise<users.AlteredUser[]> {
    return users.setUserPasswords(this.#calls, list, this.#cluster.context.random, options);
  }

  /** Deletes SCRAM credentials. A user without any cannot log in. */
  deleteUserPasswords(
    list: Parameters<typeof users.deleteUserPasswords>[1],
    options: CallOptions = {},
  ): Promise<users.AlteredUser[]> {
    return users.deleteUserPasswords(this.#calls, list, options);
  }

  /** Elects leaders for these partitions; null: for every partition. */
  electLeaders(
    kind: replicas.ElectionKind,
    partitions: readonly TopicPartitionInput[] | null,
    options: CallOptions = {},
  ): Promise<replicas.ElectedLeader[]> {
    return replicas.electLeaders(this.#calls, kind, partitions, options);
  }

  /** Moves replicas to other brokers, or cancels a reassignment. */
  alterReassignments(
    list: readonly replicas.Reassignment[],
    options: replicas.ReassignmentOptions = {},
  ): Promise<replicas.AlteredReassignment[]> {
    return replicas.alterReassignments(this.#calls, list, options);
  }

  /** Lists the reassignments in progress. */
  listReassignments(options: CallOptions = {}): Promise<replicas.OngoingReassignment[]> {
    return replicas.listReassignments(this.#calls, options);
  }

  /** Moves replicas between log directories of the same broker. Resolves when the moves have begun. */
  moveReplicas(
    moves: readonly replicas.DirectoryMove[],
    options: CallOptions = {},
  ): Promise<(replicas.DirectoryMove & ItemResult)[]> {
    return replicas.moveReplicas(this.#calls, moves, options);
  }

  /** Adds a controller to the voters of the metadata quorum. Until then, the controller is an observer, which only follows the metadata log. */
  addVoter(voter: nodes.NewVoter, options: CallOptions = {}): Promise<void> {
    return nodes.addVoter(this.#calls, voter, options);
  }

  /** Removes a voter from the metadata quorum. The node becomes an observer, which still follows the metadata log. */
  removeVoter(voter: nodes.Voter, options: CallOptions = {}): Promise<void> {
    return nodes.removeVoter(this.#calls, voter, options);
  }

  /** Removes a broker from the cluster's metadata. Call this only for a broker that has been shut down for good. */
  unregisterBroker(brokerId: number, options: CallOptions = {}): Promise<void> {
    return nodes.unregisterBroker(this.#calls, brokerId, options);
  }

  /** Removes the registration of a controller that has left the quorum for good. Needs metadata.version 4.4-IV2. */
  unregisterController(controllerId: number, options: CallOptions = {}): Promise<void> {
    return nodes.unregisterController(this.#calls, controllerId, options);
  }

  /** Creates a delegation token: a temporary secret for logging in with its owner's permissions. */
  createToken(token: tokens.NewToken = {}, options: CallOptions = {}): Promise<tokens.DelegationToken> {
    return tokens.createToken(this.#calls, token, options);
  }

  /** Renews a delegation token. Returns its new expiry time in milliseconds since 1970. */
  renewToken(hmac: Uint8Array, options: CallOptions & { readonly periodMs?: number } = {}): Promise<number> {
    return tokens.renewToken(this.#calls, hmac, options);
  }

  /** Lets a delegation token expire at once, or after `afterMs`. Returns its new expiry time. */
  expireToken(hmac: Uint8Array, options: CallOptions & { readonly afterMs?: number } = {}): Promise<number> {
    return tokens.expireToken(this.#calls, hmac, options);
  }

  /** Lists the delegation tokens that these principals, such as "User:alice", own or may renew. Null: every token that you may see. */
  describeTokens(
    owners: readonly string[] | null = null,
    options: CallOptions = {},
  ): Promise<tokens.DelegationToken[]> {
    return tokens.describeTokens(this.#calls, owners, options);
  }

  /** Describes the log directories of these brokers; null: of every broker. */
  describeLogDirs(
    brokerIds: readonly number[] | null = null,
    options: cluster.DescribeLogDirsOptions = {},
  ): Promise<cluster.LogDirDescription[]> {
    return cluster.describeLogDirs(this.#calls, brokerIds, options);
  }

  /** Describes a broker's damaged ranges, repairs and scrubber. Null for Apache Kafka, and for Blumfeld up to 0.4. */
  describeDamage(brokerId: number, options: CallOptions = {}): Promise<damage.DamageReport | null> {
    return damage.describeDamage(this.#calls, brokerId, options);
  }

  /** Has a broker check its replicas now. Resolves when it has begun; `describeDamage` shows the progress. */
  scrub(brokerId: number, options: damage.ScrubOptions = {}): Promise<void> {
    return damage.scrub(this.#calls, brokerId, options);
  }

  /** Has a broker check the batches at one offset. Needs only the permission to read the topic. */
  checkOffset(brokerId: number, place: damage.SuspectOffset, options: CallOptions = {}): Promise<damage.OffsetVerdict> {
    return damage.checkOffset(this.#calls, brokerId, place, options);
  }

  /** Has a broker drop a lost range from its replica, so that readers pass over it. This cannot be undone. */
  giveUpRange(brokerId: number, range: damage.PartitionRange, options: damage.GiveUpOptions = {}): Promise<void> {
    return damage.giveUpRange(this.#calls, brokerId, range, options);
  }

  /** Looks up offsets: the beginning or end of a partition, or the first record at or after a time. */
  listOffsets(
    requests: readonly records.OffsetRequest[],
    options: CallOptions & { readonly isReadCommitted?: boolean } = {},
  ): Promise<OffsetAnswer[]> {
    return records.listOffsets(this.#calls, requests, options);
  }

  /**
   * Looks up offsets like `listOffsets`, but does not wait for partitions that cannot be asked now, for example because their broker is away: the `error` of
   * their results says why.
   */
  findOffsets(
    requests: readonly records.OffsetRequest[],
    options: CallOptions & { readonly isReadCommitted?: boolean } = {},
  ): Promise<records.FoundOffset[]> {
    return records.findOffsets(this.#calls, requests, options);
  }

  /**
   * Reads records from the logs of partitions, beginning at the given offsets. Unlike a `Consumer`, also returns transaction markers, and the records of open
   * and aborted transactions.
   */
  readLogs(requests: readonly LogRequest[], options: LogReadOptions = {}): Promise<LogPart[]> {
    return readLogs(this.#cluster, requests, options);
  }

  /** Deletes the first records of partitions: those below a given offset. */
  deleteRecords(
    deletions: readonly records.RecordDeletion[],
    options: CallOptions = {},
  ): Promise<records.DeletedRecords[]> {
    return records.deleteRecords(this.#calls, deletions, options);
  }

  /** Lists groups of every type. With `onPartial`, a coordinator that cannot load is reported there instead of awaited. */
  listGroups(options: CallOptions & groups.ListGroupsOptions = {}): Promise<groups.ListedGroup[]> {
    return groups.listGroups(this.#calls, options);
  }

  /** Describes the members and state of consumer groups. */
  describeGroups(
    groupIds: readonly string[],
    options: CallOptions & { readonly includeAuthorizedOperations?: boolean } = {},
  ): Promise<groups.GroupDescription[]> {
    return groups.describeGroups(this.#calls, groupIds, options);
  }

  /** Lists a group's committed offsets for these partitions; null: for every partition that has one. */
  listGroupOffsets(
    groupId: string,
    partitions: readonly TopicPartitionInput[] | null = null,
    options: CallOptions & { readonly requireStable?: boolean } = {},
  ): Promise<groups.GroupOffset[]> {
    return groups.listGroupOffsets(this.#calls, groupId, partitions, options);
  }

  /** Lists the committed offsets of many groups, with one request for hundreds of them. Resolves with the results in the order of `groupIds`. */
  listOffsetsOfGroups(groupIds: readonly string[], options: CallOptions = {}): Promise<OffsetsOfGroup[]> {
    return listOffsetsOfGroups(this.#calls, groupIds, options);
  }

  /** Sets the committed offsets of a group without members. */
  alterGroupOffsets(
    groupId: string,
    offsets: readonly groups.NewGroupOffset[],
    options: CallOptions = {},
  ): Promise<(TopicPartitionInput & ItemResult)[]> {
    return groups.alterGroupOffsets(this.#calls, groupId, offsets, options);
  }

  /**
   * Lets a group of any client read the added partitions of one or several topics from the beginning. Offsets that it
   * has there stay. If the group has members, this needs the permission to write the transactional id
   * `GROUP.added-partitions`.
   */
  startAddedPartitions(
    groupId: string,
    growth: TopicGrowth | readonly TopicGrowth[],
    options: CallOptions = {},
  ): Promise<void> {
    return startAddedPartitions(this.#calls, this.#options, groupId, growth, options);
  }

  /** Deletes a group's committed offsets. */
  deleteGroupOffsets(
    groupId: string,
    partitions: readonly TopicPartitionInput[],
    options: CallOptions = {},
  ): Promise<(TopicPartitionInput & ItemResult)[]> {
    return groups.deleteGroupOffsets(this.#calls, groupId, partitions, options);
  }

  /** Deletes groups without members. */
  deleteGroups(
    groupIds: readonly string[],
    options: CallOptions = {},
  ): Promise<({ readonly groupId: string } & ItemResult)[]> {
    return groups.deleteGroups(this.#calls, groupIds, options);
  }

  /**
   * Removes static members, named by their instance ids, from a group; null: removes all members. A member that is still running joins again when it next asks
   * for messages.
   */
  removeMembers(
    groupId: string,
    instanceIds: readonly string[] | null,
    options: CallOptions & {
      readonly reason?: string;
      /** Members without an instance id to remove too, by their member ids. */
      readonly memberIds?: readonly string[];
    } = {},
  ): Promise<RemovedMember[]> {
    return removeMembers(this.#calls, groupId, instanceIds, options);
  }

  /** Lists the share groups. */
  listShareGroups(options: CallOptions & { readonly states?: readonly string[] } = {}): Promise<groups.ListedGroup[]> {
    return groups.listGroups(this.#calls, { ...options, types: ["share"] });
  }

  /** Describes the members and state of share groups. */
  describeShareGroups(
    groupIds: readonly string[],
    options: CallOptions = {},
  ): Promise<shareGroups.ShareGroupDescription[]> {
    return shareGroups.describeShareGroups(this.#calls, groupIds, options);
  }

  /** Describes a share group's offsets in these partitions; null: in every partition that the group has read. */
  describeShareGroupOffsets(
    groupId: string,
    partitions: readonly TopicPartitionInput[] | null = null,
    options: CallOptions = {},
  ): Promise<shareGroups.ShareGroupOffset[]> {
    return shareGroups.describeShareGroupOffsets(this.#calls, groupId, partitions, options);
  }

  /** Sets the offsets from which a share group without members continues. */
  alterShareGroupOffsets(
    groupId: string,
    offsets: readonly shareGroups.NewShareGroupOffset[],
    options: CallOptions = {},
  ): Promise<(TopicPartitionInput & ItemResult)[]> {
    return shareGroups.alterShareGroupOffsets(this.#calls, groupId, offsets, options);
  }

  /** Deletes a share group's offsets. */
  deleteShareGroupOffsets(
    groupId: string,
    topicNames: readonly string[],
    options: CallOptions = {},
  ): Promise<shareGroups.DeletedShareGroupOffsets[]> {
    return shareGroups.deleteShareGroupOffsets(this.#calls, groupId, topicNames, options);
  }

  /**
   * Deletes a share group. Kafka's request deletes a group of any type: if the id might belong to another kind of group, check with `describeShareGroups`
   * first.
   */
  async deleteShareGroup(groupId: string, options: CallOptions = {}): Promise<void> {
    const [deleted] = await groups.deleteGroups(this.#calls, [groupId], options);
    throwItem(deleted!);
  }

  /** Describes the members, tasks and topology of streams groups. */
  describeStreamsGroups(
    groupIds: readonly string[],
    options: CallOptions = {},
  ): Promise<streamsGroups.StreamsGroupDescription[]> {
    return streamsGroups.describeStreamsGroups(this.#calls, groupIds, options);
  }

  /** Lists the transactions that the coordinators know. */
  listTransactions(
    filter: transactions.TransactionFilter = {},
    options: CallOptions = {},
  ): Promise<transactions.ListedTransaction[]> {
    return transactions.listTransactions(this.#calls, filter, options);
  }

  /** Describes the transaction of one transactional id. */
  describeTransaction(
    transactionalId: string,
    options: CallOptions = {},
  ): Promise<transactions.TransactionDescription> {
    return transactions.describeTransaction(this.#calls, transactionalId, options);
  }

  /** Lists the idempotent and transactional producers whose state the partition's leader keeps. */
  describeProducers(partition: TopicPartitionInput, options: CallOptions = {}): Promise<transactions.ActiveProducer[]> {
    return transactions.describeProducers(this.#calls, partition, options);
  }

  /** Finds hanging transactions: open ones that no coordinator will end, and whose last record is older than `olderMs` (default 15 minutes). */
  findHangingTransactions(
    partitions: readonly TopicPartitionInput[],
    options: CallOptions & { readonly olderMs?: number } = {},
  ): Promise<transactions.HangingTransaction[]> {
    return transactions.findHangingTransactions(this.#calls, partitions, options.olderMs ?? 900_000, options);
  }

  /**
   * Aborts the open transaction of a transactional id and fences its producer. An id that does not exist is created, so check with `describeTransaction` first.
   */
  fenceProducer(transactionalId: string, options: CallOptions = {}): Promise<void> {
    return transactions.fenceProducer(this.#calls, transactionalId, options);
  }

  /**
   * Returns why this client cannot write transactions under the id, such as a missing permission, or null if it can. It
   * fences no producer, and does not create the id.
   */
  transactionObstacle(transactionalId: string, options: CallOptions = {}): Promise<string | null> {
    return transactionObstacle(this.#calls, transactionalId, options);
  }

  /** Aborts the open transaction that begins at `startOffset` in this partition. Use this for a hanging transaction, which its coordinator no longer knows. */
  abortTransaction(
    partition: TopicPartitionInput,
    startOffset: number,
    options: CallOptions = {},
  ): Promise<transactions.ActiveProducer> {
    return transactions.abortTransaction(this.#calls, partition, startOffset, options);
  }

  /**
   * Sends any request of the protocol, for features without a method here. Check the error codes in the answer yourself. `readAnswer` counts only for a target
   * that is a certain broker or "any".
   */
  async request<Key extends ApiKey>(
    target: RequestTarget,
    key: Key,
    body: RequestInitOf<Key>,
    options: CallOptions & RequestForm<Key> = {},
  ): Promise<ResponseOf<Key>> {
    if (target === "any") return this.#calls.any(key, body, options);
    if (target === "controller") return this.#calls.controller(key, body, options);
    if ("groupId" in target) return this.#calls.coordinator("group", target.groupId, key, body, options);
    const isKnown = this.#calls.cluster.metadata.brokers.has(target.nodeId);
    const ids = isKnown ? [target.nodeId] : await this.#calls.brokerIds(options);
    if (!ids.includes(target.nodeId)) {
      throw clientError(
        "CLIENT_INVALID_ARGUMENT",
        `the cluster has no broker ${target.nodeId}; its brokers are ${ids.join(", ")}`,
      );
    }
    return this.#calls.broker(target.nodeId, key, body, options);
  }

  /** Closes every connection and timer. Calls in flight reject. */
  close(): Promise<void> {
    this.#cluster.close();
    return Promise.resolve();
  }

  /** Closes the admin client at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
