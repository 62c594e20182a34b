// An exactly-once sink of SQL commits the number of each checkpoint as a group's offset, because an offset can be a part
// of its transaction. Such a commit is no position in the topic, so it has no lag and cannot be beyond the end.

export const checkpointCommitMetadata = "blumfeld-sql-checkpoint";

export function isCheckpointCommit({ metadata }: { readonly metadata?: string | null }): boolean {
  return metadata === checkpointCommitMetadata;
}
