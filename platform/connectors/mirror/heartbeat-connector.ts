// MirrorHeartbeatConnector: writes a record to the topic `heartbeats` of the target cluster every second. If another cluster mirrors this topic, the records
// that arrive there show that the mirroring works, and how long it takes.

import {
  type ConnectorContext,
  defineSource,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  type StartedConnector,
  schemaOf,
} from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { policyFrom } from "./choice.ts";
import { adminOf } from "./clients.ts";
import { ensureCompactedTopic } from "./compacted-topic.ts";
import { encodeHeartbeat } from "./records.ts";
import { heartbeatSettings, mirrorProblems } from "./settings.ts";

export const mirrorHeartbeat = defineSource({
  kind: "source",
  name: "MirrorHeartbeatConnector",
  otherNames: ["org.apache.kafka.connect.mirror.MirrorHeartbeatConnector"],
  version: "4.3.1",
  settings: heartbeatSettings,
  validate: (settings, config) => mirrorProblems(settings, config),
  // Heartbeats are written even if the setting `enabled` is false and nothing is mirrored in this direction, as in MirrorMaker 2. The mirror in the opposite
  // direction copies them, which shows that it works.
  start: (context) =>
    context.settings.get("emit.heartbeats.enabled") ? createTopic(context) : { taskConfigs: () => [] },
  startTask: (context) => new HeartbeatTask(context),
});

/** One call of `poll` waits at most this long. */
const pollMsMax = 1000;
const bytes = schemaOf("bytes", { isOptional: true });

async function createTopic(context: ConnectorContext<typeof heartbeatSettings>): Promise<StartedConnector> {
  const { settings } = context;
  if (context.isDryRun === true) return { taskConfigs: () => [{}] };
  const admin = adminOf(context, "target");
  try {
    const copiesSetting = "heartbeats.topic.replication.factor";
    const { heartbeatsTopic } = policyFrom(settings);
    await ensureCompactedTopic(admin, heartbeatsTopic, settings.get(copiesSetting), copiesSetting);
  } finally {
    await admin.close();
  }
  return { taskConfigs: () => [{}] };
}

class HeartbeatTask implements SourceTask {
  readonly #context: SourceTaskContext<typeof heartbeatSettings>;
  #nextMs = 0;

  constructor(context: SourceTaskContext<typeof heartbeatSettings>) {
    this.#context = context;
  }

  /** A heartbeat exists only once a poll has made it. */
  completeUpToMs(): number {
    return Date.now();
  }

  async poll(): Promise<SourceRecord[]> {
    const { settings, signal } = this.#context;
    const waitMs = this.#nextMs - performance.now();
    if (waitMs > 0) await sleep(systemTimers, Math.min(waitMs, pollMsMax), signal);
    if (signal.aborted || waitMs > pollMsMax) return [];
    this.#nextMs = performance.now() + settings.get("emit.heartbeats.interval.seconds") * 1000;
    const source = settings.get("source.cluster.alias");
    const target = settings.get("target.cluster.alias");
    const timestamp = Date.now();
    const { key, value } = encodeHeartbeat({ source, target, timestamp });
    return [
      {
        topic: policyFrom(settings).heartbeatsTopic,
        partition: 0,
        timestamp,
        keySchema: bytes,
        key,
        valueSchema: bytes,
        value,
        headers: [],
        sourcePartition: { sourceClusterAlias: source, targetClusterAlias: target },
        sourceOffset: { offset: 0 },
      },
    ];
  }
}
