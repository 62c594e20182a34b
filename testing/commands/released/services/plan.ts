// A site of format 3: ksqlDB, the lake, and the owners of stored work. Its services ask for logins.
import { platformBrokerSettings, workerSettings } from "../platform/plan.ts";
import { type SitePlan, sessionMs } from "../platform/site.ts";
import { ksqlStateFolder, storedQueries } from "./ksql.ts";
import { storedTables } from "./lake.ts";
import { storedOwners, users } from "./owners.ts";
import { storedRoles } from "./roles.ts";

export const ksqlSettings = {
  "ksql.streams.state.dir": ksqlStateFolder,
  "ksql.streams.auto.offset.reset": "earliest",
  "ksql.streams.commit.interval.ms": 200,
  "ksql.streams.session.timeout.ms": sessionMs,
};

export const servicesPlan: SitePlan = {
  kinds: [storedQueries, storedTables, storedOwners, storedRoles],
  coreCount: 1,
  users: Object.values(users),
  brokerSettings: () => ({
    ...platformBrokerSettings,
    // The changelogs of windows have a retention of their own, so the records of ksqlDB's input lie far in the future.
    "log.message.timestamp.after.max.ms": Number.MAX_SAFE_INTEGER,
  }),
  serviceSettings: (site) => ({
    connect: {
      ...workerSettings,
      "consumer.session.timeout.ms": sessionMs,
      "consumer.heartbeat.interval.ms": 500,
      "blumfeld.catalog.url": site.urlOf("catalog"),
    },
    sql: { "state.dir": "jobs" },
    ksql: { ...ksqlSettings, "ksql.streams.processing.guarantee": "exactly_once_v2" },
    // A table in a folder would have this machine's paths in its metadata.
    catalog: {
      warehouse: `s3://${site.bucket.name}/tables`,
      "s3.endpoint": site.bucket.url,
      "s3.access-key-id": site.bucket.accessKeyId,
      "s3.secret-access-key": site.bucket.secretAccessKey,
      "s3.share-keys": true,
    },
  }),
};
