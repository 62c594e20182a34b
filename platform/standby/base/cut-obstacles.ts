// Why offsets and transactions may not have been copied at one point, and what to do about it.

export const cutObstacles = {
  unsupported: {
    reason: "the source is Apache Kafka or an earlier release, and cannot hold its commits for a moment",
    repair: "stop transactional programs and make a planned switch if you can",
  },
  refused: {
    reason: "this user may not hold the source's commits for a moment",
    repair: "allow the user Alter on the source cluster",
  },
  unsettled: {
    reason: "some of the source's brokers or partitions do not respond in time",
    repair: "check the source with `blum doctor`",
  },
  chained: {
    reason: "the source is itself a standby, whose copied commits cannot be held",
    repair: "copy from the primary cluster",
  },
  behind: {
    reason: "the standby has not caught up with its source",
    repair: "let `blum standby start` catch up",
  },
  journal: {
    reason: "the standby cluster refuses the topic in which a standby stores its last transactions",
    repair: "allow the standby's user Create, Read, Write and Delete on the topics that begin with __standby_cut",
  },
} as const;

export type CutObstacle = keyof typeof cutObstacles;
