// Tests what clients get from a broker whose disk is down to its reserve.
import { unlimitedSpace } from "@blumfeld/core/log";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, onTestFinished, test } from "vitest";
import { BrokerFixture } from "../test-support/broker-fixture.ts";

async function startFull() {
  const space = {
    ...unlimitedSpace,
    isRefusingProducers: true,
    admits: (): boolean => !space.isRefusingProducers,
    describeShortage: () => "the disk is full",
    outlook: () => ({ reserveBytes: 100, usableBytes: 7, fullInMs: 9 }),
  };
  const fixture = await BrokerFixture.start({
    topics: [{ name: "t", partitionCount: 1 }],
    logs: { spaceOf: () => space },
  });
  onTestFinished(() => fixture.stop());
  return { space, client: await fixture.client() };
}

test("a producer learns why, and its second batch does not overtake the refused first when there is room again", async () => {
  const { client, space } = await startFull();
  const produce = async (baseSequence: number) => {
    const builder = new RecordBatchBuilder();
    builder.append(1_700_000_000_000, null, "value");
    const records = builder.build({ producerId: 7, producerEpoch: 0, baseSequence });
    const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
    const response = await client.ask(ApiKey.Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
    return response.responses[0]!.partitionResponses[0]!;
  };
  const refusal = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, errorMessage: "the disk is full" };
  expect([await produce(0), await produce(1)]).toMatchObject([refusal, refusal]);
  space.isRefusingProducers = false;
  expect((await produce(2)).errorCode).toBe(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  expect([await produce(0), await produce(1)]).toMatchObject([{ baseOffset: 0n }, { baseOffset: 1n }]);
});

test("DescribeLogDirs reports the state, the forecast, and the space without the reserve", async () => {
  const { client } = await startFull();
  const { results } = await client.ask(ApiKey.DescribeLogDirs, 4, { topics: [] });
  expect(results).toMatchObject([{ isRefusingProducers: true, usableBytes: 7n, fullInMs: 9n }]);
});
