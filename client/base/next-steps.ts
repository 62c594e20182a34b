// What a person can do about each error of Kafka's protocol. Shown with the error's message by the client, the blum command and docs/reference/errors.md.
import type { ErrorName } from "@blumfeld/core/protocol";

const rights = (kind: string): string =>
  `Grant this principal the permission on the ${kind} with \`blum acl add\` or kafka-acls.`;
const fenced = "Another producer with this id has taken over: stop this producer.";
const rejoin =
  "If it happens once, no action is needed: the member joins again. If it happens repeatedly, raise max.poll.interval.ms or process fewer records at once.";
const soon =
  "No action is needed: the client tries again, and the cluster usually recovers within seconds. If the error persists, `blum doctor` shows which broker is missing.";
const betweenNodes =
  "The error is between nodes of the cluster: read the log of the broker that responded, and check with `blum cluster quorum` that the cluster has a controller.";
const session =
  "No action is needed: the client opens a new session. If it happens repeatedly, raise the brokers' limit of sessions.";
const quorum = "List the voters with `blum cluster quorum`, and name them exactly as they are listed.";

export const nextSteps: Readonly<Record<ErrorName, string>> = {
  UNKNOWN_SERVER_ERROR: "Read the log of the broker that responded: it contains the cause.",
  NONE: "Nothing.",
  OFFSET_OUT_OF_RANGE:
    "Seek to an offset that the partition still has, or set auto.offset.reset to earliest or latest.",
  CORRUPT_MESSAGE:
    "A producer sends the records again. A consumer has reached a damaged part of the log: seek past it to read on, and look at the damage with `blum cluster scrub`.",
  UNKNOWN_TOPIC_OR_PARTITION: "Create the topic, or correct the name of the topic or the number of the partition.",
  INVALID_FETCH_SIZE: "Set fetch.max.bytes and max.partition.fetch.bytes to values above 0.",
  LEADER_NOT_AVAILABLE: soon,
  NOT_LEADER_OR_FOLLOWER: soon,
  REQUEST_TIMED_OUT: "Check whether the broker is overloaded; raise requestTimeoutMs if it is only slow.",
  BROKER_NOT_AVAILABLE: "Start the broker, or name other brokers in bootstrap.servers.",
  REPLICA_NOT_AVAILABLE: soon,
  MESSAGE_TOO_LARGE: "Send smaller records, or raise the topic's max.message.bytes.",
  STALE_CONTROLLER_EPOCH: betweenNodes,
  OFFSET_METADATA_TOO_LARGE: "Commit with less metadata, or raise the brokers' offset.metadata.max.bytes.",
  NETWORK_EXCEPTION: "Check that the address is correct and that a broker listens there.",
  COORDINATOR_LOAD_IN_PROGRESS: soon,
  COORDINATOR_NOT_AVAILABLE: soon,
  NOT_COORDINATOR: soon,
  INVALID_TOPIC_EXCEPTION: "Choose another topic name.",
  RECORD_LIST_TOO_LARGE: "Lower batchBytes, or raise the topic's segment.bytes.",
  NOT_ENOUGH_REPLICAS: "Start the brokers of the missing replicas, or lower min.insync.replicas.",
  NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    "Start the brokers of the missing replicas. The records are in the log: send them again only if duplicates do no harm.",
  INVALID_REQUIRED_ACKS: "Set acks to all, 1 or 0.",
  ILLEGAL_GENERATION: rejoin,
  INCONSISTENT_GROUP_PROTOCOL:
    "Configure an assignment strategy that all members of the group support, or use a group of its own for this program.",
  INVALID_GROUP_ID: "Give the group a name that is not empty.",
  UNKNOWN_MEMBER_ID: rejoin,
  INVALID_SESSION_TIMEOUT:
    "Choose a session.timeout.ms between the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms.",
  REBALANCE_IN_PROGRESS: rejoin,
  INVALID_COMMIT_OFFSET_SIZE: "Commit fewer partitions at once.",
  TOPIC_AUTHORIZATION_FAILED: rights("topic"),
  GROUP_AUTHORIZATION_FAILED: rights("group"),
  CLUSTER_AUTHORIZATION_FAILED: rights("cluster"),
  INVALID_TIMESTAMP:
    "Correct the timestamps of the records, or raise the topic's message.timestamp.before.max.ms or message.timestamp.after.max.ms.",
  UNSUPPORTED_SASL_MECHANISM: "Set sasl.mechanism to one of the broker's sasl.enabled.mechanisms.",
  ILLEGAL_SASL_STATE:
    "Set security.protocol to the protocol of the listener: SASL_PLAINTEXT or SASL_SSL if it requires a login, PLAINTEXT or SSL if it does not.",
  UNSUPPORTED_VERSION:
    "Check that the address is a broker's and not a controller's. Otherwise use a newer broker, or do not use this call.",
  TOPIC_ALREADY_EXISTS: "Choose another name, or use the existing topic.",
  INVALID_PARTITIONS: "Request at least 1 partition, and more than the topic has if it already exists.",
  INVALID_REPLICATION_FACTOR: "Choose a replication factor that the number of brokers allows.",
  INVALID_REPLICA_ASSIGNMENT:
    "Name existing brokers, each of them once, and the same number of them for each partition: `blum cluster` lists the brokers.",
  INVALID_CONFIG: "Correct the setting that the message names.",
  NOT_CONTROLLER: soon,
  INVALID_REQUEST: "Correct what the message names. If it names nothing, the broker's log contains the cause.",
  UNSUPPORTED_FOR_MESSAGE_FORMAT:
    "Do not use timestamps or headers here: the records of the partition have an older format.",
  POLICY_VIOLATION:
    "Change the request so that the cluster's policy allows it, or ask the administrators of the cluster.",
  OUT_OF_ORDER_SEQUENCE_NUMBER:
    "Records before this one may be missing: check which records arrived, create a new producer, and send the missing records again.",
  DUPLICATE_SEQUENCE_NUMBER: "No action is needed: the records are already in the log.",
  INVALID_PRODUCER_EPOCH: fenced,
  INVALID_TXN_STATE: "Begin a transaction first, and end it once: with a commit or an abort.",
  INVALID_PRODUCER_ID_MAPPING:
    "Create a new producer: the cluster has forgotten the id of this one (transactional.id.expiration.ms).",
  INVALID_TRANSACTION_TIMEOUT: "Lower transaction.timeout.ms, or raise the brokers' transaction.max.timeout.ms.",
  CONCURRENT_TRANSACTIONS: "No action is needed: the client tries again when the last transaction has ended.",
  TRANSACTION_COORDINATOR_FENCED: soon,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: rights("transactional id"),
  SECURITY_DISABLED:
    "Set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer on every node and restart the nodes; until then every client may do everything.",
  OPERATION_NOT_ATTEMPTED: "Correct the part of the request that failed, and send the whole request again.",
  KAFKA_STORAGE_ERROR:
    "Check the broker's disk and its log: the broker does not use the directory until it is restarted.",
  LOG_DIR_NOT_FOUND: "Name a directory of the broker's log.dirs: `blum cluster --disks` lists them.",
  SASL_AUTHENTICATION_FAILED: "Correct the user name, the password or the mechanism.",
  UNKNOWN_PRODUCER_ID:
    "If it happens once, no action is needed: the producer gets a new id. For producers that pause for days, raise the brokers' producer.id.expiration.ms.",
  REASSIGNMENT_IN_PROGRESS:
    "Wait until the partition has moved (`blum cluster moves`), or cancel the move with --cancel.",
  DELEGATION_TOKEN_AUTH_DISABLED: "Set delegation.token.secret.key on every node and restart the nodes.",
  DELEGATION_TOKEN_NOT_FOUND:
    "Create a new token, or correct the id of this one: `blum kafka-delegation-tokens --describe` lists the tokens.",
  DELEGATION_TOKEN_OWNER_MISMATCH: "Log in as the token's owner, or as one of its renewers.",
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: "Log in with SASL or a client certificate, not with a delegation token.",
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: rights("delegation token"),
  DELEGATION_TOKEN_EXPIRED: "Create a new token, and renew it before it expires.",
  INVALID_PRINCIPAL_TYPE: "Write the principal as User:NAME.",
  NON_EMPTY_GROUP: "Stop the members of the group first.",
  GROUP_ID_NOT_FOUND: "Correct the group's name: `blum group list` shows all groups.",
  FETCH_SESSION_ID_NOT_FOUND: session,
  INVALID_FETCH_SESSION_EPOCH: session,
  LISTENER_NOT_FOUND:
    "Give every broker a listener with the name of the listener that this client uses (listeners, advertised.listeners).",
  TOPIC_DELETION_DISABLED: "Set delete.topic.enable=true on the controllers and restart them.",
  FENCED_LEADER_EPOCH: soon,
  UNKNOWN_LEADER_EPOCH: soon,
  UNSUPPORTED_COMPRESSION_TYPE: "Choose another compression codec.",
  STALE_BROKER_EPOCH: betweenNodes,
  OFFSET_NOT_AVAILABLE: soon,
  MEMBER_ID_REQUIRED: rejoin,
  PREFERRED_LEADER_NOT_AVAILABLE: "Start the preferred broker, and wait until its replica is in sync.",
  GROUP_MAX_SIZE_REACHED: "Stop members that are not needed, or raise the brokers' group.max.size.",
  FENCED_INSTANCE_ID: "Give each running member a group.instance.id of its own.",
  ELIGIBLE_LEADERS_NOT_AVAILABLE:
    "Start a broker that has an in-sync replica of the partition. If none of them can be started, `blum cluster elect --unclean` elects another replica; the records that this replica does not have are lost.",
  ELECTION_NOT_NEEDED: "No action is needed: the preferred replica already leads the partition.",
  NO_REASSIGNMENT_IN_PROGRESS: "No action is needed: there is no reassignment to cancel.",
  GROUP_SUBSCRIBED_TO_TOPIC: "Stop the members that read the topic first.",
  INVALID_RECORD:
    "Correct the record: a topic may demand a key, a timestamp within its range, or a value of a registered schema.",
  UNSTABLE_OFFSET_COMMIT:
    "Wait until the group's open transactions have ended: `blum transaction list --state Ongoing` shows them.",
  THROTTLING_QUOTA_EXCEEDED: "Try again more slowly, or raise the quota: `blum quota list` shows it.",
  PRODUCER_FENCED: fenced,
  RESOURCE_NOT_FOUND: "Correct the name: nothing has this name.",
  DUPLICATE_RESOURCE: "Name each resource only once.",
  UNACCEPTABLE_CREDENTIAL: "Use a password that is not empty, and 4096 to 16384 iterations.",
  INCONSISTENT_VOTER_SET: quorum,
  INVALID_UPDATE_VERSION: "Choose a level that all nodes support: `blum cluster --features` shows the range.",
  FEATURE_UPDATE_FAILED:
    "Start all nodes with a release that supports the level; `blum cluster --features` shows the range.",
  PRINCIPAL_DESERIALIZATION_FAILURE: "Use the same release and the same principal.builder.class on all nodes.",
  SNAPSHOT_NOT_FOUND: betweenNodes,
  POSITION_OUT_OF_RANGE: betweenNodes,
  UNKNOWN_TOPIC_ID: "Create the topic again, or wait a moment if it was just created.",
  DUPLICATE_BROKER_REGISTRATION:
    "Give each broker a node.id of its own. After a crash, wait until the old registration has expired (broker.session.timeout.ms).",
  BROKER_ID_NOT_REGISTERED: "Correct the broker's id: `blum cluster` lists them.",
  INCONSISTENT_TOPIC_ID: "If the topic was just created again, no action is needed: the client tries again.",
  INCONSISTENT_CLUSTER_ID:
    "Connect to the right cluster: `blum cluster` shows its id, `blum storage info` shows the cluster id of a directory.",
  TRANSACTIONAL_ID_NOT_FOUND: "Correct the transactional id: `blum transaction list` shows all transactional ids.",
  FETCH_SESSION_TOPIC_ID_ERROR: session,
  INELIGIBLE_REPLICA: betweenNodes,
  NEW_LEADER_ELECTED: "No action is needed: the change was made.",
  OFFSET_MOVED_TO_TIERED_STORAGE:
    "Read the offset from a broker with remote storage (remote.log.storage.system.enable=true).",
  FENCED_MEMBER_EPOCH: rejoin,
  UNRELEASED_INSTANCE_ID: "Stop the member that has this group.instance.id, or wait until its session has ended.",
  UNSUPPORTED_ASSIGNOR:
    "Set group.remote.assignor to one of the brokers' group.consumer.assignors, or remove the setting.",
  STALE_MEMBER_EPOCH: rejoin,
  MISMATCHED_ENDPOINT_TYPE: "Use --bootstrap-server for brokers and --bootstrap-controller for controllers.",
  UNSUPPORTED_ENDPOINT_TYPE: "Use the address of a broker's listener instead of a controller's.",
  UNKNOWN_CONTROLLER_ID: quorum,
  UNKNOWN_SUBSCRIPTION_ID: "No action is needed: the client fetches its telemetry subscription again.",
  TELEMETRY_TOO_LARGE:
    "Request fewer metrics from clients (`blum config alter client-metrics`), or raise the brokers' telemetry.max.bytes.",
  INVALID_REGISTRATION: "Read the log of the node that could not register: it names the setting.",
  TRANSACTION_ABORTABLE: "Abort the transaction; it can then be tried again.",
  INVALID_RECORD_STATE:
    "No action is needed: the record was given to another member because it was not acknowledged within group.share.record.lock.duration.ms.",
  SHARE_SESSION_NOT_FOUND: session,
  INVALID_SHARE_SESSION_EPOCH: session,
  FENCED_STATE_EPOCH: soon,
  INVALID_VOTER_KEY: quorum,
  DUPLICATE_VOTER: "No action is needed: the controller is already a voter.",
  VOTER_NOT_FOUND: quorum,
  INVALID_REGULAR_EXPRESSION:
    "Correct the pattern: brokers use RE2 patterns, which have no look-ahead and no back-references.",
  REBOOTSTRAP_REQUIRED: "No action is needed: the client connects to its bootstrap.servers again.",
  STREAMS_INVALID_TOPOLOGY: "Correct the topology as described in the message.",
  STREAMS_INVALID_TOPOLOGY_EPOCH: "Start all instances of the program in the same version.",
  STREAMS_TOPOLOGY_FENCED: "Start this instance in the version that the other instances have.",
  GROUP_DELETION_FAILED: "Look for the cause in the coordinator's log, then delete the group again.",
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED: "The application keeps running; only tools cannot show its topology.",
  CONTROLLER_ID_NOT_REGISTERED: "Check the controller's id; it may be unregistered already.",
  SHARE_SESSION_LIMIT_REACHED:
    "Close share consumers that are not needed, or raise the brokers' group.share.max.share.sessions.",
};
