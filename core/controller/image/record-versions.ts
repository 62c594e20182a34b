// Which record versions and which capabilities each finalized metadata.version allows, as in Kafka 4.4's MetadataVersion.

/** The first metadata.version that has each capability. */
export const metadataVersions = {
  /** 3.3-IV3, the oldest version that a 4.x cluster can have. */
  oldest: 7,
  scram: 11,
  /** From this metadata.version on, the leader epoch no longer rises when only the ISR shrinks. */
  noEpochBumpOnIsrShrink: 12,
  transactions: 13,
  delegationTokens: 14,
  controllerRegistration: 15,
  /** From this version on, the metadata says in which log directory of its broker each replica is (JBOD). */
  directories: 17,
  elr: 23,
  cordonedDirectories: 30,
  /** From this version on, the host of an ACL may be a subnet in CIDR notation. */
  subnetAcls: 32,
  controllerUnregistration: 33,
  /** 4.4-IV2, the newest version that is meant for production. */
  latestProduction: 33,
  /** The metadata.version 4.5-IV0, the newest one, which is still unstable. */
  latest: 34,
} as const;

/** Kafka's names of the metadata versions, in ascending order. The first is the name of metadata.version 7. */
export const metadataVersionNames: readonly string[] = [
  ...["3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1"],
  ...["3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0"],
  ...["4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2", "4.5-IV0"],
];

export function metadataVersionName(level: number): string {
  return metadataVersionNames[level - metadataVersions.oldest] ?? `level ${level}`;
}

/** The metadata versions that changed the metadata format. A downgrade loses metadata if it begins at or above one of these versions and ends below it. */
const metadataChangedAt: readonly number[] = [7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33];

/** Whether a downgrade from `from` to `to` would lose metadata. */
export function metadataChangedBetween(from: number, to: number): boolean {
  return metadataChangedAt.some((level) => level > to && level <= from);
}

export function registerBrokerVersion(metadataVersion: number): number {
  if (metadataVersion >= metadataVersions.cordonedDirectories) return 4;
  if (metadataVersion >= metadataVersions.directories) return 3;
  return metadataVersion >= 8 ? 2 : 1;
}

export function partitionVersion(metadataVersion: number): number {
  if (metadataVersion >= metadataVersions.elr) return 2;
  return metadataVersion >= metadataVersions.directories ? 1 : 0;
}

export const partitionChangeVersion = partitionVersion;
