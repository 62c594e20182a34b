// Reports what the brokers know about connections: nodes that they cannot reach, and clients of a published port.
import { groupBy, someOf } from "@blumfeld/core/base";
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import { publishingOptions } from "@blumfeld/core/model/settings";
import type { LogDirState } from "./log-dir-states.ts";

type State = Pick<LogDirState, "brokerId" | "publishedPorts" | "unreachablePeers">;

export function checkPeers(states: readonly State[]): Finding[] {
  const all = states.flatMap(({ brokerId, unreachablePeers }) =>
    unreachablePeers.map((peer) => ({ ...peer, brokerId })),
  );
  return [...groupBy(all, ({ address, reason }) => `${address} ${reason}`).values()].map((same) => {
    const { address, nodeId, reason } = same[0]!;
    const brokers = someOf(same.map(({ brokerId }) => String(brokerId)));
    return warning(
      "peers",
      `broker ${brokers} cannot reach ${nodeId < 0 ? "the node" : `node ${nodeId}`} at ${address}: ${reason}`,
      "start that node, or correct its address in advertised.listeners or controller.quorum.voters",
    );
  });
}

/** A broker cannot tell which port of the host leads to it, so even a working setup gets the advice. */
export function checkPublishedPorts(states: readonly State[]): Finding[] {
  return states.flatMap(({ brokerId, publishedPorts }) =>
    publishedPorts.map(({ listener, port, remoteClient }) => {
      const sent = `broker ${brokerId} sends the clients of its published port to 127.0.0.1:${port}`;
      const setting = (host: string): string => `use ${publishingOptions(listener, host)}`;
      if (remoteClient === null) return ok("published port", `${sent}; for another port, ${setting("auto")}`);
      return warning(
        "published port",
        `${sent}, also one at ${remoteClient}, which may be another machine`,
        `${setting("HOST")} with the address that such clients connect to`,
      );
    }),
  );
}
