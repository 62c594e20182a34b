// The quorum's internal classes, exported only for the simulator. The simulator injects faults into these classes to show that the simulator's checks detect
// them.

export { EmptyVoter } from "../base/empty-voter.ts";
export { Lineage } from "../base/lineage.ts";
export { VoterProgress } from "../base/voter-progress.ts";
export { VoterHistory } from "../base/voter-set.ts";
export { CommitFeed } from "../commit-feed.ts";
export { EpochAllowance } from "../epoch-allowance.ts";
export { MetadataHealer } from "../healing/metadata-healer.ts";
export { HistoryGuard } from "../history/history-guard.ts";
export { LogFetcher } from "../log-fetcher.ts";
export { LogSyncer } from "../log-syncer.ts";
export { QuorumCore } from "../quorum-core.ts";
export { Ballot } from "../roles/ballot.ts";
export { Candidate } from "../roles/candidate.ts";
export { Follower } from "../roles/follower.ts";
export { Leader } from "../roles/leader.ts";
export { Prospective } from "../roles/prospective.ts";
export { Resigned } from "../roles/resigned.ts";
export { Unattached } from "../roles/unattached.ts";
export { VoterChanges } from "../roles/voter-changes.ts";
export { SnapshotDownload } from "../snapshot-download.ts";
export { SnapshotKeeper } from "../snapshot-keeper.ts";
export { QuorumStateWriter } from "../storage/quorum-state-writer.ts";
