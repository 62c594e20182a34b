// Parses and formats meta.properties, the file with the cluster id, node id and directory id of a log directory. The format is Kafka's version 1. Never touches
// the disk.
import { parseUuid, type Uuid } from "../../base/index.ts";
import { formatProperties, parseProperties } from "../../model/settings/index.ts";

export const metaPropertiesName = "meta.properties";
const metaPropertiesVersion = 1;

export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: number;
  /** The directory's id. Null in directories formatted by Kafka before 3.7, which get an id at their first start. */
  readonly directoryId: Uuid | null;
}

export type MetaPropertiesOutcome =
  | { readonly kind: "read"; readonly properties: MetaProperties }
  /** `problem`: what is wrong, worded as a part of the sentence in an error message. */
  | { readonly kind: "damaged"; readonly problem: string; readonly nextStep: string };

const zooKeeperStep =
  "A broker with ZooKeeper wrote this directory, and its topics are known only to ZooKeeper. If the records are not needed, start with an empty directory. Otherwise migrate the cluster to KRaft with Apache Kafka 3.9 first, or copy it while it runs, as docs/run/upgrading.md describes";

export function parseMetaProperties(bytes: Uint8Array): MetaPropertiesOutcome {
  const pairs = new Map(parseProperties(bytes).map(({ name, value }) => [name, value]));
  const version = pairs.get("version");
  if (version === "0") return damaged("version=0; only version=1 (KRaft) can be read", zooKeeperStep);
  if (version !== String(metaPropertiesVersion)) {
    const value = version === undefined ? "no version" : `version=${version}`;
    return damaged(`${value}; only version=${metaPropertiesVersion} (KRaft) can be read`);
  }
  const clusterId = pairs.get("cluster.id");
  if (clusterId === undefined || clusterId === "") return damaged("no cluster.id");
  const nodeText = pairs.get("node.id") ?? "";
  if (!/^\d{1,10}$/.test(nodeText)) return damaged(`node.id=${nodeText}, which is not a node id`);
  const directoryText = pairs.get("directory.id");
  const directoryId = directoryText === undefined ? null : parseUuid(directoryText);
  if (directoryText !== undefined && directoryId === null) {
    return damaged(`directory.id=${directoryText}, which is not a Kafka uuid`);
  }
  return { kind: "read", properties: { clusterId, nodeId: Number(nodeText), directoryId } };
}

function damaged(problem: string, nextStep = "Restore the file from a backup or correct it"): MetaPropertiesOutcome {
  return { kind: "damaged", problem, nextStep };
}

export function formatMetaProperties(properties: MetaProperties): string {
  const pairs: [string, string][] = [["node.id", String(properties.nodeId)]];
  if (properties.directoryId !== null) pairs.push(["directory.id", properties.directoryId]);
  pairs.push(["version", String(metaPropertiesVersion)], ["cluster.id", properties.clusterId]);
  return formatProperties(pairs, [""]);
}
