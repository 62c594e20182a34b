// Presents the cluster's metadata as folders and files, with the names and texts of Apache Kafka's metadata shell. Folders are created only when they are read,
// because a cluster may have a million partitions.

import { version } from "@blumfeld/core/base";
import {
  configResourceType,
  type MetadataImage,
  metadataVersionFeature,
  metadataVersionName,
  type QuotaEntity,
  scramMechanismCode,
  type TopicImage,
} from "@blumfeld/core/controller";
import { javaDoubleText } from "@blumfeld/core/java";
import { aclText, brokerText, controllerText, partitionText, scramText, tokenText } from "./registration-text.ts";

/** A file or a folder. A string is the content of a file. */
export type MetadataNode = string | MetadataFolder;
/** The content of a folder, sorted by name. The functions create the files and folders when they are read. */
export type MetadataFolder = ReadonlyMap<string, () => MetadataNode>;

/** The last record that the metadata image includes. */
export interface Provenance {
  readonly offset: number;
  readonly epoch: number;
  readonly timestampMs: number;
}

export function metadataTree(image: MetadataImage, provenance: Provenance): MetadataFolder {
  return folder([
    ["image", () => imageFolder(image, provenance)],
    ["local", () => files({ commitId: "unknown", version })],
  ]);
}

function folder(entries: Iterable<readonly [string, () => MetadataNode]>): MetadataFolder {
  return new Map([...entries].sort(([one], [other]) => (one < other ? -1 : one > other ? 1 : 0)));
}

function files(texts: Readonly<Record<string, string>>): MetadataFolder {
  return filesOf(Object.entries(texts), (text) => text);
}

function filesOf<Value>(
  entries: Iterable<readonly [unknown, Value]>,
  formatValue: (value: Value) => string,
): MetadataFolder {
  return folder(Array.from(entries, ([name, value]) => [String(name), () => formatValue(value)] as const));
}

function imageFolder(image: MetadataImage, { epoch, offset, timestampMs }: Provenance): MetadataFolder {
  const { acls, cluster, configs, quotas, scram, tokens, topics } = image;
  return folder([
    ["acls", () => folder([["byId", () => filesOf(acls.byId, aclText)]])],
    [
      "clientQuotas",
      () =>
        folder(
          Array.from(quotas.byEntity.values(), ({ entity, values }) => [
            entityName(entity),
            () => filesOf(values, javaDoubleText),
          ]),
        ),
    ],
    [
      "cluster",
      () =>
        folder([
          ["brokers", () => filesOf(cluster.brokers, brokerText)],
          ["controllers", () => filesOf(cluster.controllers, controllerText)],
        ]),
    ],
    [
      "configs",
      () =>
        folder(
          Array.from(configs.resources(), ({ name, settings, type }) => [
            resourceName(type, name),
            () => filesOf(settings, (value) => value),
          ]),
        ),
    ],
    ["delegationToken", () => filesOf(tokens.byId, tokenText)],
    ["features", () => featuresFolder(image)],
    ["producerIds", () => files({ nextProducerId: String(image.nextProducerId > 0 ? image.nextProducerId : -1) })],
    [
      "provenance",
      () => `offset ${offset}, epoch ${epoch}, time ${new Date(timestampMs).toISOString().replace(".000Z", "Z")}[UTC]`,
    ],
    [
      "scram",
      () =>
        folder(
          (["SCRAM-SHA-256", "SCRAM-SHA-512"] as const).map((mechanism) => [
            mechanism,
            () => filesOf(scram.credentials.get(scramMechanismCode[mechanism]) ?? [], scramText),
          ]),
        ),
    ],
    [
      "topics",
      () =>
        folder([
          ["byId", () => topicFolders(topics.byId)],
          ["byName", () => topicFolders(topics.byName)],
        ]),
    ],
  ]);
}

function topicFolders(topics: ReadonlyMap<string, TopicImage>): MetadataFolder {
  return folder(Array.from(topics, ([name, topic]) => [name, () => topicFolder(topic)]));
}

function topicFolder({ id, name, partitions }: TopicImage): MetadataFolder {
  return folder([
    ["id", () => id],
    ["name", () => name],
    ...Array.from(
      partitions.entries(),
      ([index, partition]) => [String(index), () => partitionText(partition)] as const,
    ),
  ]);
}

function featuresFolder({ features }: MetadataImage): MetadataFolder {
  const others = [...features.finalized].filter(([name]) => name !== metadataVersionFeature);
  const { metadataVersion } = features;
  return folder([
    [
      "metadataVersion",
      () => `Optional${metadataVersion > 0 ? `[${metadataVersionName(metadataVersion)}]` : ".empty"}`,
    ],
    ...others.map(([name, level]) => [`finalized_${name}`, () => String(level)] as const),
  ]);
}

const quotaKinds = [
  ["client-id", "clientId"],
  ["ip", "ip"],
  ["user", "user"],
] as const;

/**
 * The name of the folder with an entity's quotas, for example `clientId(app)_user(alice)`. The default user's is `user()`. Kafka's shell gives that folder no
 * name at all and therefore cannot open it.
 */
function entityName(entity: QuotaEntity): string {
  return quotaKinds
    .filter(([kind]) => entity.has(kind))
    .map(([kind, title]) => `${title}(${(entity.get(kind) ?? "").replace(/[\\()]/g, "\\$&")})`)
    .join("_");
}

const resourceTitles: Readonly<Record<number, string>> = {
  [configResourceType.topic]: "TOPIC",
  [configResourceType.broker]: "BROKER",
  [configResourceType.brokerLogger]: "BROKER_LOGGER",
  [configResourceType.clientMetrics]: "CLIENT_METRICS",
  [configResourceType.group]: "GROUP",
};

function resourceName(type: number, name: string): string {
  const title = resourceTitles[type] ?? "UNKNOWN";
  return name === "" ? title : `${title}:${name}`;
}
