// Tests a produce request whose batch must be decompressed, and verified by the transaction coordinator, before it is written.

import { codecByName } from "@blumfeld/core/compression";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { afterEach, describe, expect, it } from "vitest";
import { BrokerFixture } from "../test-support/broker-fixture.ts";
import { decompressedAtOnceBytesMax } from "./compressed-records.ts";

describe("produce", () => {
  let fixture: BrokerFixture | null = null;
  afterEach(async () => {
    await fixture?.stop();
    fixture = null;
  });

  it("answers for a packed batch of a transaction once it is unpacked, verified and written", async () => {
    const verdicts = [ErrorCode.NONE, ErrorCode.INVALID_TXN_STATE];
    const verify = async (): Promise<number> => {
      await letTimePass(20, "the coordinator is slow to verify the transaction");
      return verdicts.shift()!;
    };
    fixture = await BrokerFixture.start({
      topics: [{ name: "t", partitionCount: 2 }],
      broker: { transactionVerifier: { verify } },
    });
    const client = await fixture.client();
    const builder = new RecordBatchBuilder();
    builder.append(Date.now(), null, Buffer.alloc(2 * decompressedAtOnceBytesMax));
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, transactional: true };
    const records = builder.build({ ...producer, compressor: codecByName("gzip")! });
    const answers: unknown[] = [];
    for (const index of [0, 1]) {
      const answer = await client.ask(ApiKey.Produce, 9, {
        transactionalId: "transfer",
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name: "t", partitionData: [{ index, records }] }],
      });
      const { errorCode, baseOffset } = answer.responses[0]!.partitionResponses[0]!;
      answers.push({ errorCode, baseOffset });
    }
    expect(answers).toEqual([
      { errorCode: ErrorCode.NONE, baseOffset: 0n },
      { errorCode: ErrorCode.INVALID_TXN_STATE, baseOffset: -1n },
    ]);
  });

  it.each(["a transaction", "a schema"])("checks each batch that waits for %s by its own records", async (reason) => {
    const transactional = reason === "a transaction";
    const schemaValidation = transactional ? null : { key: null, value: null };
    fixture = await BrokerFixture.start({
      topics: [{ name: "t", partitionCount: 3, config: { schemaValidation } }],
      broker: {
        transactionVerifier: { verify: async () => ErrorCode.NONE },
        schemaValidator: {
          knows: () => true,
          acceptsAtOnce: () => false,
          check: (batch) => ({ batch: Buffer.from(batch), refusal: Promise.resolve(null), release: () => {} }),
        },
      },
    });
    const gzip = codecByName("gzip")!;
    const batchOf = (value: string, compress = gzip.compress): Buffer => {
      const builder = new RecordBatchBuilder();
      builder.append(Date.now(), null, value.repeat(100));
      const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, transactional };
      return builder.build({ ...producer, compressor: { id: gzip.id, compress } });
    };
    // The second batch has invalid records of the same size as the valid ones of the third.
    const batches = [batchOf("a"), batchOf("bb", (bytes) => gzip.compress(Buffer.alloc(bytes.length))), batchOf("cc")];
    const answer = await (await fixture.client()).ask(ApiKey.Produce, 9, {
      transactionalId: transactional ? "transfer" : null,
      acks: -1,
      timeoutMs: 5000,
      topicData: [{ name: "t", partitionData: batches.map((records, index) => ({ index, records })) }],
    });
    const errorCodes = answer.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode);
    expect(errorCodes).toEqual([ErrorCode.NONE, ErrorCode.INVALID_RECORD, ErrorCode.NONE]);
  });
});
