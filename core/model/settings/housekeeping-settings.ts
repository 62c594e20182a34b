// The broker settings that are intervals of periodic checks. Lint fails if the code reads an interval that is missing.

export const housekeepingSettings = [
  "blumfeld.log.scrub.interval.ms",
  "delegation.token.expiry.check.interval.ms",
  "leader.imbalance.check.interval.seconds",
  "log.cleaner.backoff.ms",
  "log.flush.offset.checkpoint.interval.ms",
  "log.retention.check.interval.ms",
  "offsets.retention.check.interval.ms",
  "producer.id.expiration.check.interval.ms",
  "remote.log.manager.task.interval.ms",
  "replica.high.watermark.checkpoint.interval.ms",
  "share.coordinator.state.topic.prune.interval.ms",
  "transaction.remove.expired.transaction.cleanup.interval.ms",
  "unclean.leader.election.interval.ms",
] as const;
