// The features of Kafka 4.4, such as transaction.version: their levels, the defaults of a new cluster, and the metadata.version that a level needs.
import type { SupportedRange } from "../image/index.ts";
import { elrFeature, metadataVersionFeature, metadataVersions } from "../image/index.ts";

export const kraftVersionFeature = "kraft.version";

interface FeatureFact {
  readonly name: string;
  readonly levelMax: number;
  /** For each level, the lowest metadata.version at which a new cluster has this level by default. */
  readonly defaultFrom: readonly (readonly [level: number, metadataVersion: number])[];
  /** The lowest metadata.version at which the feature can have a level above 0. */
  readonly metadataVersionMin: number;
}

const facts: readonly FeatureFact[] = [
  { name: elrFeature, levelMax: 1, defaultFrom: [[1, 26]], metadataVersionMin: metadataVersions.elr },
  { name: "group.version", levelMax: 1, defaultFrom: [[1, 22]], metadataVersionMin: 0 },
  { name: kraftVersionFeature, levelMax: 1, defaultFrom: [[1, 21]], metadataVersionMin: 0 },
  {
    name: "share.version",
    levelMax: 2,
    defaultFrom: [
      [1, 28],
      [2, 31],
    ],
    metadataVersionMin: 0,
  },
  { name: "streams.version", levelMax: 1, defaultFrom: [[1, 29]], metadataVersionMin: 0 },
  { name: "transaction.version", levelMax: 2, defaultFrom: [[2, 24]], metadataVersionMin: 0 },
];

/** The feature levels that this release supports. The unstable metadata.version is included only with unstable.feature.versions.enable. */
export function supportedFeatures(isUnstableEnabled: boolean): ReadonlyMap<string, SupportedRange> {
  const metadataVersionMax = isUnstableEnabled ? metadataVersions.latest : metadataVersions.latestProduction;
  const ranges = new Map<string, SupportedRange>([
    [metadataVersionFeature, { minVersion: metadataVersions.oldest, maxVersion: metadataVersionMax }],
  ]);
  for (const fact of facts) ranges.set(fact.name, { minVersion: 0, maxVersion: fact.levelMax });
  return ranges;
}

/** The feature levels of a cluster that is formatted at `metadataVersion`: metadata.version first, without kraft.version. */
export function featuresOfNewCluster(metadataVersion: number): ReadonlyMap<string, number> {
  const levels = new Map([[metadataVersionFeature, metadataVersion]]);
  for (const { name } of facts) {
    if (name === kraftVersionFeature) continue;
    const level = levelOfNewCluster(name, metadataVersion);
    if (level > 0) levels.set(name, level);
  }
  return levels;
}

/** The default level of one feature, also of kraft.version, in a cluster that is formatted at `metadataVersion`; 0 if the feature is off by default. */
export function levelOfNewCluster(feature: string, metadataVersion: number): number {
  const fact = facts.find(({ name }) => name === feature);
  return fact?.defaultFrom.findLast(([, from]) => metadataVersion >= from)?.[0] ?? 0;
}

/** The metadata.version that `level` of `feature` needs; null if `metadataVersion` already allows this level. */
export function metadataVersionNeeded(feature: string, level: number, metadataVersion: number): number | null {
  const fact = facts.find(({ name }) => name === feature);
  if (fact === undefined || level === 0 || metadataVersion >= fact.metadataVersionMin) return null;
  return fact.metadataVersionMin;
}
