// Tests when a writer repeats a transaction. The producer's transactions are replaced, so that the test chooses each outcome.
import { KafkaError, Producer } from "@blumfeld/client";
import { ModelCluster } from "@blumfeld/client/test-support/model-cluster.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { TableWriter } from "./table-writer.ts";

const expired = new KafkaError({ code: "INVALID_PRODUCER_ID_MAPPING", message: "expired", retriable: false });

function setUp() {
  const send = vi.fn(async () => [{ offset: 0 }]);
  const transaction = vi
    .spyOn(Producer.prototype, "transaction")
    .mockImplementation(async (work) => work({ send } as never));
  const lastOffset = vi.fn(async () => -1);
  const { bootstrapServers, ports } = new ModelCluster(1);
  const writer = new TableWriter({ bootstrapServers, ports }, "table", "writer", lastOffset);
  onTestFinished(async () => {
    transaction.mockRestore();
    await writer.close();
  });
  return { lastOffset, send, write: () => writer.write([{ value: "" }]) };
}

test("only a transaction whose id has expired is repeated", async () => {
  const { lastOffset, send, write } = setUp();
  const timeout = new KafkaError({ code: "REQUEST_TIMED_OUT", message: "late", retriable: true });
  send.mockRejectedValueOnce(timeout).mockRejectedValueOnce(expired);
  await expect(write()).rejects.toBe(timeout);
  expect(lastOffset).not.toHaveBeenCalled();
  expect(await write()).toEqual([{ offset: 0 }]);
});

test("a successor that writes while the id is taken again fences the writer", async () => {
  const { lastOffset, send, write } = setUp();
  await write();
  expect(lastOffset).not.toHaveBeenCalled();
  send.mockRejectedValueOnce(expired);
  lastOffset.mockResolvedValueOnce(0).mockResolvedValue(2);
  const fenced = { code: "PRODUCER_FENCED", retriable: false };
  for (let count = 0; count < 2; count++) await expect(write()).rejects.toMatchObject(fenced);
  expect([send.mock.calls.length, lastOffset.mock.calls.length]).toEqual([2, 2]);
});

test("a write whose response had no offset is not taken for a successor's", async () => {
  const { lastOffset, send, write } = setUp();
  lastOffset.mockResolvedValue(5);
  send.mockResolvedValueOnce([{ offset: -1 }]).mockRejectedValueOnce(expired);
  await write();
  expect(await write()).toHaveLength(1);
});
