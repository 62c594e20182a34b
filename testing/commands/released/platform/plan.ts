// The site of format 2: schemas, connectors, MQTT sessions, Streams' state and SQL jobs, without logins.

import { keepsOldRecords } from "../../../support/eager-housekeeping.ts";
import { storedConnectors } from "./connect.ts";
import { storedSessions } from "./mqtt.ts";
import { storedSchemas } from "./registry.ts";
import { type SitePlan, sessionMs } from "./site.ts";
import { storedJobs } from "./sql.ts";
import { storedState } from "./streams.ts";

export const platformBrokerSettings = {
  ...keepsOldRecords,
  "remote.log.storage.system.enable": false,
  // Streams restores a store from its changelog if the folder is older than this, as the sample's will be.
  "log.cleaner.delete.retention.ms": 100 * 365 * 86_400_000,
  "group.streams.initial.rebalance.delay.ms": 0,
  "group.streams.min.heartbeat.interval.ms": 200,
  "group.streams.heartbeat.interval.ms": 200,
  "group.streams.min.session.timeout.ms": sessionMs,
  "group.streams.session.timeout.ms": sessionMs,
};

export const workerSettings = {
  "offset.flush.interval.ms": 200,
  "offset.storage.partitions": 2,
  "status.storage.partitions": 2,
  "session.timeout.ms": sessionMs,
  "heartbeat.interval.ms": 500,
  "scheduled.rebalance.max.delay.ms": 0,
};

export const platformPlan: SitePlan = {
  kinds: [storedSchemas, storedConnectors, storedSessions, storedState, storedJobs],
  coreCount: 1,
  users: [],
  brokerSettings: () => platformBrokerSettings,
  serviceSettings: () => ({
    connect: workerSettings,
    mqtt: { "blumfeld.gateway.name": "released", "blumfeld.topic.partitions": 1 },
    sql: { "state.dir": "jobs" },
  }),
};
