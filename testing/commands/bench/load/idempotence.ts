// Makes ready-made batches those of an idempotent producer, without reading their records again for each request.
import { batchAt, crc32c } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { Caller, whenReady } from "./caller.ts";
import type { Target } from "./drive.ts";

export type ProducerIdentity = { readonly producerId: bigint; readonly producerEpoch: number };

export async function newProducer(target: Target): Promise<ProducerIdentity> {
  const caller = await Caller.open(target);
  try {
    return await whenReady(async () => {
      const value = await caller.call(ApiKey.InitProducerId, 5, {
        transactionalId: null,
        transactionTimeoutMs: 60_000,
      });
      return { errorCode: value.errorCode, value };
    });
  } finally {
    caller.close();
  }
}

/**
 * Writes the producer into the batch, and returns a function that sets the batch's base sequence and checksum. A CRC is
 * linear: each bit of the sequence flips a fixed set of the checksum's bits.
 */
export function sequencer(batch: Buffer, producer: ProducerIdentity): (sequence: number) => void {
  batch.writeBigInt64BE(producer.producerId, batchAt.producerId);
  batch.writeInt16BE(producer.producerEpoch, batchAt.producerEpoch);
  const checksumWith = (sequence: number): number => {
    batch.writeInt32BE(sequence, batchAt.baseSequence);
    return crc32c(batch.subarray(batchAt.attributes)) | 0;
  };
  const ofZero = checksumWith(0);
  const flips = Int32Array.from({ length: 31 }, (_, bit) => checksumWith(2 ** bit) ^ ofZero);
  return (sequence) => {
    let checksum = ofZero;
    for (let bits = sequence; bits !== 0; bits &= bits - 1) checksum ^= flips[31 - Math.clz32(bits & -bits)]!;
    batch.writeInt32BE(sequence, batchAt.baseSequence);
    batch.writeInt32BE(checksum, batchAt.crc);
  };
}
