// What `blum topic create --diskless` adds.
import type { Admin } from "@blumfeld/client";
import type { CliIo } from "@blumfeld/terminal/io";

const localMs = 300_000;

/** The user's own settings win. A compacted topic cannot be tiered, so the broker refuses it. */
export function disklessSettings(given: Readonly<Record<string, string>>): Record<string, string> {
  const retentionMs = Number(given["retention.ms"]);
  return {
    "blumfeld.replication.via": "bucket",
    "remote.storage.enable": "true",
    "local.retention.ms": String(retentionMs > 0 ? Math.min(retentionMs, localMs) : localMs),
    "segment.bytes": "67108864",
    ...given,
  };
}

export async function warnOfDistantReads(io: CliIo, admin: Admin): Promise<void> {
  const [broker] = (await admin.describeCluster()).nodes;
  // A user who may not read the brokers' settings gets no entries, and no warning.
  const [described] = await admin.describeConfigs([{ type: "broker", name: String(broker!.nodeId) }]);
  if (described!.entries.some(({ name, value }) => name === "replica.selector.class" && !value))
    io.error(
      "warning: consumers read from the leaders, across zones. Give them client.rack, and the brokers " +
        "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector\n",
    );
}
