// Tests when a node names a peer that it cannot connect to, on a simulated clock.
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { UnreachablePeers } from "./unreachable-peers.ts";

const address = { id: 2, host: "kafka-2", port: 9093 };

function watched() {
  let nowMs = 0;
  const logger = lineLogger();
  const peers = new UnreachablePeers({ clock: { monotonicMs: () => nowMs, wallMs: () => nowMs } as never, logger });
  function failAt(...times: number[]): void {
    for (nowMs of times) peers.onFailed(address, "no route");
  }
  function listAt(atMs: number): string[] {
    nowMs = atMs;
    return peers.list().map((peer) => `${peer.nodeId} ${peer.address} ${peer.reason}`);
  }
  return { failAt, listAt, logger, peers };
}

test("a failure is logged once and listed when it has lasted, until the peer is reached", () => {
  const { failAt, listAt, logger, peers } = watched();
  failAt(0, 4000);
  expect([listAt(4000), logger.lines]).toEqual([[], []]);
  failAt(5000, 6000);
  expect(listAt(6000)).toEqual(["2 kafka-2:9093 no route"]);
  expect(logger.lines).toEqual([expect.stringContaining("node 2 at kafka-2:9093 cannot be reached: no route")]);
  peers.onReached(address);
  expect(listAt(6000)).toEqual([]);
});

test("a peer that is no longer tried is forgotten", () => {
  const { failAt, listAt } = watched();
  failAt(0, 5000);
  expect(listAt(15_001)).toEqual([]);
});
