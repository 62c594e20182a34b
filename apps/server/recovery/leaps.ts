// How far a recovery advances each counter. The lost nodes may have counted on, and clients remember what they saw
// there: they ignore a leader with a lower epoch, and a second producer with their id would have its batches dropped.

export const leaps = {
  leaderEpoch: 10_000,
  producerId: 10_000_000,
  /** A broker's epoch is an offset of the metadata log. */
  metadataOffset: 100_000_000,
  /** Well below what a single request may add to a voter's epoch. */
  quorumEpoch: 100,
} as const;
