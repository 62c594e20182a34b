// A site of format 3: one machine with a broker for each of three cores, a bucket, and the balancer.
import type { SitePlan } from "../platform/site.ts";
import { storedMoves } from "./balancer.ts";
import { storedBucketTopics } from "./bucket.ts";
import { brokerIds, storedCores } from "./cores.ts";

export const machinePlan: SitePlan = {
  kinds: [storedCores, storedBucketTopics, storedMoves],
  coreCount: brokerIds.length,
  users: [],
  brokerSettings: (bucket) => ({
    "rsm.config.dir": null,
    "rsm.config.storage.s3.bucket.name": bucket.name,
    "rsm.config.storage.s3.region": "us-east-1",
    "rsm.config.storage.s3.endpoint.url": bucket.url,
    "rsm.config.storage.s3.path.style.access.enabled": true,
    "rsm.config.storage.aws.access.key.id": bucket.accessKeyId,
    "rsm.config.storage.aws.secret.access.key": bucket.secretAccessKey,
    "blumfeld.replication.bucket.bytes.per.second.min": 0,
    "blumfeld.replication.bucket.window.ms": 20,
    // On a slow machine, records would otherwise go to the followers directly.
    "blumfeld.replication.bucket.wait.ms": -1,
    "log.initial.task.delay.ms": 0,
    "log.retention.check.interval.ms": 200,
  }),
  serviceSettings: () => ({ balancer: { mode: "off", "interval.ms": 200 } }),
};
