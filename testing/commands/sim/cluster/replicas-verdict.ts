// Checks that all replicas of a partition have the same bytes on disk, once the nodes have nothing left to replicate.
import { isInternalTopic } from "@blumfeld/core/model";
import type { ClusterNode } from "./cluster-node.ts";

const dataDirectory = "/data";

/** Describes the first replica that differs; null if all are equal. */
export function unequalReplica(nodes: readonly ClusterNode[]): string | null {
  const image = nodes[0]!.process!.metadata!.image;
  for (const { name, partitions } of image.topics.byName.values()) {
    // Each replica compacts at its own times, so the load of such a topic compares its table instead.
    if (image.configs.topic(name).get("cleanup.policy") === "compact" && !isInternalTopic(name)) continue;
    for (const [index, { replicas }] of partitions.entries()) {
      const folder = `${name}-${index}`;
      const [first, ...others] = replicas.map((id) => ({ id, bytes: logBytes(nodes[id - 1]!, folder) }));
      for (const { bytes, id } of others) {
        if (bytes.equals(first!.bytes)) continue;
        let at = 0;
        while (at < bytes.length && bytes[at] === first!.bytes[at]) at++;
        const sizes = `${first!.bytes.length} and ${bytes.length} bytes`;
        return `${folder}: nodes ${first!.id} and ${id} part at byte ${at} of ${sizes}`;
      }
    }
  }
  return null;
}

/** The bytes of all segments of a partition on this node, in order. */
function logBytes({ disk }: ClusterNode, folder: string): Buffer {
  const path = `${dataDirectory}/${folder}`;
  if (disk.status(path) === null) return Buffer.alloc(0);
  const names = disk.listDirectory(path).map(({ name }) => name);
  const segments = names.filter((name) => /^\d+\.log$/.test(name)).sort();
  return Buffer.concat(segments.map((name) => disk.readFile(`${path}/${name}`)));
}
