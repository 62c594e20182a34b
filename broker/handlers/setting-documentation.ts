// One sentence of documentation for each setting of topics, groups and client metrics. DescribeConfigs v3+ returns it on request.

const topic: Readonly<Record<string, string>> = {
  "cleanup.policy":
    "What happens to old segments: delete removes them by time and size, compact keeps the latest record of each key. Both can be set.",
  "compression.gzip.level": "The gzip level for batches that the broker compresses itself; -1 is the codec's default.",
  "compression.lz4.level": "The lz4 level for batches that the broker compresses itself.",
  "compression.type":
    "The codec in which batches are stored: gzip, snappy, lz4, zstd or uncompressed; producer keeps the producer's codec.",
  "compression.zstd.level": "The zstd level for batches that the broker compresses itself.",
  "delete.retention.ms":
    "How long a tombstone stays in a compacted log, so that consumers that started before the deletion still see it.",
  "errors.deadletterqueue.group.enable": "Whether share groups may write their dead letters to the topic.",
  "file.delete.delay.ms": "How long the files of a deleted segment stay on disk, under another name.",
  "flush.messages":
    "After how many records the log is flushed to disk. By default replication protects the records, not flushing.",
  "flush.ms": "How long a record may wait before the log is flushed to disk.",
  "follower.replication.throttled.replicas":
    "Replicas whose fetching from the leader is throttled, as PARTITION:BROKER pairs, or * for all.",
  "index.interval.bytes":
    "How many bytes of the log are between two entries of the offset index: with fewer bytes look-ups are faster and indexes are larger.",
  "leader.replication.throttled.replicas":
    "Replicas for which the leader throttles fetches of followers, as PARTITION:BROKER pairs, or * for all.",
  "local.retention.bytes":
    "How many bytes of a topic with tiered storage stay on the broker's own disk; -2 means the value of retention.bytes.",
  "local.retention.ms":
    "How long the records of a topic with tiered storage stay on the broker's own disk; -2 means the value of retention.ms.",
  "max.compaction.lag.ms":
    "The time after which a record is eligible for compaction, even if the log is below min.cleanable.dirty.ratio.",
  "max.decompressed.message.bytes": "The largest record that the topic accepts in a compressed batch.",
  "max.message.bytes": "The largest batch that the topic accepts, after compression.",
  "message.timestamp.after.max.ms": "How far a record's timestamp may be ahead of the broker's clock.",
  "message.timestamp.before.max.ms": "How far a record's timestamp may be behind the broker's clock.",
  "message.timestamp.type":
    "Whether a record's timestamp is set by the producer (CreateTime) or by the broker when it appends the record (LogAppendTime).",
  "min.cleanable.dirty.ratio":
    "The share of a log that must be dirty before it is compacted: it limits the space that outdated records use.",
  "min.compaction.lag.ms": "The minimum time that a record stays in the log before compaction may remove it.",
  "min.insync.replicas": "How many replicas must be in sync for a produce request with acks=all to be accepted.",
  preallocate: "Whether the file of a new segment is allocated in its full size at once.",
  "remote.copy.lag.bytes":
    "A segment is copied to remote storage when this many bytes follow it; -1 means the local retention.",
  "remote.copy.lag.ms": "A segment is copied to remote storage at this age; -1 means the local retention.",
  "remote.log.copy.disable":
    "Stops copying segments of the topic to remote storage; segments that were copied stay readable.",
  "remote.log.delete.on.disable":
    "Whether the segments in remote storage are deleted when tiered storage is disabled for the topic.",
  "remote.storage.enable": "Whether the topic's segments are copied to remote storage.",
  "retention.bytes": "How large a partition may grow before its oldest segments are deleted; -1 means no limit.",
  "retention.ms": "How old a segment may get before it is deleted; -1 means no limit.",
  "segment.bytes": "How large a segment may grow. Retention and compaction work on whole segments.",
  "segment.index.bytes": "How large a segment's offset index may grow before a new segment is started.",
  "segment.jitter.ms":
    "The maximum random time that is subtracted from segment.ms, so that segments are not all rolled at the same time.",
  "segment.ms":
    "The time after which a new segment is started even if the current one is not full, so that retention can delete old records.",
  "unclean.leader.election.enable":
    "Whether a replica that is not in sync may become leader if no other replica is available: records may be lost.",
};

const group: Readonly<Record<string, string>> = {
  "consumer.assignment.interval.ms": "The minimum time between two assignments of a consumer group.",
  "consumer.heartbeat.interval.ms": "How often members of a consumer group send heartbeats.",
  "consumer.session.timeout.ms": "How long a member of a consumer group may send no heartbeat before it is removed.",
  "share.assignment.interval.ms": "The minimum time between two assignments of a share group.",
  "share.auto.offset.reset":
    "Where a share group starts to read: earliest, latest, or a duration before the current time.",
  "share.delivery.count.limit": "How many times a record is delivered to a share group before the group gives it up.",
  "share.heartbeat.interval.ms": "How often members of a share group send heartbeats.",
  "share.isolation.level": "Whether a share group sees records of open and aborted transactions.",
  "share.partition.max.record.locks":
    "How many records of one partition the members of a share group may hold at once.",
  "share.record.lock.duration.ms": "How long a member may hold a record before it is available to other members again.",
  "share.renew.acknowledge.enable":
    "Whether members of a share group may extend the time for which they hold a record.",
  "share.session.timeout.ms": "How long a member of a share group may send no heartbeat before it is removed.",
  "streams.assignment.interval.ms": "The minimum time between two assignments of a streams group.",
  "streams.heartbeat.interval.ms": "How often members of a streams group send heartbeats.",
  "streams.initial.rebalance.delay.ms":
    "How long a new streams group waits for more members before its first assignment.",
  "streams.num.standby.replicas": "How many standby copies each stateful task has.",
  "streams.session.timeout.ms": "How long a member of a streams group may send no heartbeat before it is removed.",
};

const clientMetrics: Readonly<Record<string, string>> = {
  "interval.ms": "How often clients push the metrics of this subscription.",
  match:
    "Which clients the subscription applies to: NAME=PATTERN pairs that must all match; without pairs it applies to every client.",
  metrics: "Prefixes of the names of the requested metrics; * requests all metrics, an empty list requests none.",
};

const all: ReadonlyMap<string, string> = new Map(
  [topic, group, clientMetrics].flatMap((settings) => Object.entries(settings)),
);

/**
 * Returns the description of a setting. Null for settings that are not documented in this file. Those that only brokers have are described in
 * docs/reference/configuration.md.
 */
export function settingDocumentation(name: string): string | null {
  return all.get(name) ?? null;
}
