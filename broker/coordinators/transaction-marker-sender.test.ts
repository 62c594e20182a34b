// When a transaction is complete although a partition has refused its marker.
import { ErrorCode } from "@blumfeld/core/protocol";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import { MarkerSender } from "./transaction-marker-sender.ts";

test.each([
  ["INVALID_PRODUCER_EPOCH", true, 1],
  ["INVALID_PRODUCER_EPOCH", false, 0],
  ["TRANSACTION_COORDINATOR_FENCED", true, 0],
] as const)("%s, for a producer from before a recovery: %s", (error, isRetired, completedCount) => {
  const metadata = { image: { topics: { partition: () => ({ leader: 1 }) } } };
  const parts = { metadata, config: { nodeId: 1 }, peers: null, logger: silentLogger };
  const write = (_marker: unknown, _topic: string, _index: number, done: (code: number) => void) =>
    done(ErrorCode[error]);
  const transaction = { producerId: 7n, partitions: new Map([["orders", [0]]]) };
  const complete = vi.fn();
  new MarkerSender(parts as never, { write } as never).send(transaction as never, 0, {
    isWanted: () => true,
    isRetired,
    complete,
  });
  expect(complete).toHaveBeenCalledTimes(completedCount);
});
