// What brokers and the programs that copy logs into them agree on. docs/internals/design/standby.md explains it.
import { batchAt } from "./record-batch.ts";
import { batchRefreshCrc } from "./record-batch-patch.ts";

/** A topic with this setting is read-only. It takes only copies whose sender names the same value. */
export const followsSetting = "blumfeld.follows";
/** The leader epoch in which a topic that had followed another log became writable. */
export const promotedEpochSetting = "blumfeld.promoted.leader.epoch";
/** The lowest producer id that a cluster gives out from now on. */
export const producerIdMinSetting = "blumfeld.producer.id.min";

/** `blumfeld.follows` begins with this in a topic that copies nothing, but is read-only because its standby has taken over. */
export const replacedPrefix = "replaced-by:";

/** `blumfeld.follows` begins with this while a restore fills the topic. */
export const restoringPrefix = "backup:";

/** The `acks` of a Produce request with copies. A broker that does not know copies refuses it, and so never renumbers them. */
export const copyAcks = -2;

/** The producer ids of copied batches are moved up here, so that none of them is ever given to a producer of this cluster. */
export const copiedProducerIdMin = 2 ** 50;

const copiedBit = copiedProducerIdMin / 2 ** 32;

/** The id that a producer had in the cluster where it wrote. Of ids above 2^50 only the lower bits remain. */
export const originalProducerId = (producerId: number): number => producerId % copiedProducerIdMin;

/** Like `originalProducerId` for the batch at `position`, whose id may be too large for a number; -1 if it has none. */
export function batchOriginalProducerId(buffer: Buffer, position: number): number {
  const at = position + batchAt.producerId;
  const high = buffer.readInt32BE(at);
  return high < 0 ? -1 : (high % copiedBit) * 2 ** 32 + buffer.readUInt32BE(at + 4);
}

/** Moves the batch's producer id into the range of copies. Does nothing if it is there already, or if the batch has none. */
export function batchMarkCopied(buffer: Buffer, position: number): void {
  const at = position + batchAt.producerId;
  const high = buffer.readInt32BE(at);
  const moved = (high % copiedBit) + copiedBit;
  if (high < 0 || high === moved) return;
  buffer.writeInt32BE(moved, at);
  batchRefreshCrc(buffer, position);
}

/** The names of the topics in which standbys store their last transactions begin with this. */
export const standbyJournalPrefix = "__standby_cut_";
