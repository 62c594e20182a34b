import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { commitShareGroup, readShareGroup } from "./share-groups.ts";

test(
  "deliveries go both ways, and errors of the group and of its partitions are found",
  withFakes(async ({ source }) => {
    const row = {
      partitionIndex: 1,
      startOffset: 2,
      deliveries: [{ firstOffset: 3, lastOffset: 4, deliveryState: 5, deliveryCount: 6 }],
    };
    const failed = { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: "why" };
    const topics = [{ topicName: "a", partitions: [{ ...row, errorCode: 0 }, failed] }];
    const response = { errorCode: 0, responses: topics, groups: [{ errorCode: 0, topics }] };
    const request = vi.fn().mockResolvedValue(response);
    source.stub({ request });
    const error = { message: "the share group g: why (INVALID_REQUEST)" };
    const positions = await readShareGroup(source, "g");
    expect(positions).toMatchObject([
      { topic: "a", partition: 1, offset: 2, metadata: "", deliveries: [[3, 4, 5, 6]], error: null },
      { error },
    ]);
    expect(await commitShareGroup(source, "g", positions.slice(0, 1), (topic) => `log of ${topic}`)).toMatchObject(
      error,
    );
    expect(request.mock.calls.map(([, , body, { errorCodesOf }]) => [body, errorCodesOf(response)])).toEqual([
      [{ groups: [{ groupId: "g", topics: null, withDeliveries: true }] }, [0, 0, failed.errorCode]],
      [{ groupId: "g", topics: [{ topicName: "a", follows: "log of a", partitions: [row] }] }, [0]],
    ]);
    const deleted = { topicName: "a", partitions: [{ ...row, errorCode: 0 }] };
    request.mockResolvedValue({ groups: [{ errorCode: 0, topics: [deleted, ...topics] }] });
    expect(await readShareGroup(source, "g")).toEqual(positions);
    request.mockResolvedValue({ groups: [failed] });
    await expect(readShareGroup(source, "g")).rejects.toMatchObject(error);
  }),
);
