// The metadata quorum: an ordered, durable log of metadata records with one leader at a time. Also its snapshots, and the files quorum-state and
// meta.properties.
export { controllerFetchWaitMsMax } from "./answers/fetch-answer.ts";
export { clusterProblem, leaderEndpoints } from "./answers/peer-answers.ts";
export type { PeerContext } from "./answers/peer-context.ts";
export { newLineage } from "./base/lineage.ts";
export * from "./base/metadata-quorum.ts";
export type { QuorumLog } from "./base/quorum-log.ts";
export * from "./base/replicated-log.ts";
export * from "./base/snapshot-id.ts";
export {
  decodeMetadataBatch,
  type MetadataBatch,
  readMetadataBatches,
  readSnapshot,
  SnapshotDamaged,
} from "./base/snapshot-reader.ts";
export { writeSnapshotNow } from "./base/snapshot-writer.ts";
export { epochPeriodMs, epochsPerPeriodMax } from "./epoch-allowance.ts";
export { inspectMetadataFolder } from "./healing/folder-inspection.ts";
export type { MetadataDamage } from "./healing/metadata-healer.ts";
export { OtherHistory } from "./history/history-guard.ts";
export { observerCountMax, observerSessionMs } from "./observers.ts";
export { type LoadedQuorum, loadQuorum } from "./quorum-loader.ts";
export * from "./quorum-options.ts";
export * from "./quorum-replica.ts";
export { checkQuorumFactor, quorumBatchBytesMax } from "./roles/leader.ts";
export type { RoleName } from "./roles/role.ts";
export { caughtUpMsMax } from "./roles/voter-changes.ts";
export { kraftVersionRange } from "./roles/voter-updater.ts";
export { type SnapshotLimits, snapshotLimitsDefault } from "./snapshot-keeper.ts";
export { commitMarkName, readCommitMark } from "./storage/commit-mark.ts";
export * from "./storage/meta-properties.ts";
export * from "./storage/quorum-state.ts";
export * from "./storage/storage-directories.ts";
