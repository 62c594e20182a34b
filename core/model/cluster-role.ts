// The role of a cluster, which decides whether the work that is stored in it may act. Decision 0094 has the reasons.

export const roleSetting = "blumfeld.role";

/**
 * The services of a `standby` wait. Those of a `rehearsal` run, but change nothing outside their cluster. Apache Kafka
 * and earlier releases are always a `primary`.
 */
export const clusterRoles = ["primary", "standby", "rehearsal"] as const;
export type ClusterRole = (typeof clusterRoles)[number];

/** How often a service asks for the role of its cluster. */
export const roleCheckMs = 2_000;

export const takeOverCommand = "blum standby role primary --yes";
