// Checks the files of a log directory without opening it, for `blum fsck` and `blum dump`. Changes nothing.
export { usedEntries } from "./check-indexes.ts";
export * from "./check-partition.ts";
export { checkInventory } from "./check-recorded.ts";
export * from "./finding.ts";
export { decodeProducerSnapshotEntries } from "./producers.ts";
export * from "./segment-scan.ts";
