// Reports what the brokers know about connections: nodes that they cannot reach, and clients of a published port.
import { groupBy, someOf } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { publishingOptions } from "@blumfeld/core/model/settings";
import { callHttp } from "@blumfeld/host/http";
import type { LogDirState } from "./log-dir-states.ts";

type State = Pick<LogDirState, "brokerId" | "publishedPorts" | "unreachablePeers">;

const peerAdvice = "start that node, or correct its address in advertised.listeners or controller.quorum.voters";
const pageMsMax = 2000;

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
      peerAdvice,
    );
  });
}

/**
 * A node that waits for its quorum accepts no client, so this asks its metrics port. The page `/in-sync` has the line
 * "starting", and then a line for each node that it cannot reach. Other checks report a page that does not respond.
 */
export async function checkStartingNodes(pages: readonly string[]): Promise<Finding[]> {
  const ask = async (page: string): Promise<Finding[]> => {
    const url = new URL("/in-sync", /^https?:/.test(page) ? page : `http://${page}`);
    const response = await callHttp(url.href, { timeoutMs: pageMsMax });
    // A machine with several brokers begins the lines of each with its id.
    const [ofFirstBroker = ""] = response
      .text()
      .trim()
      .split(/^broker \d+: /m)
      .filter(Boolean);
    const [state, ...peers] = ofFirstBroker.trim().split("\n");
    if (state !== "starting") return [];
    return peers.map((line) => problem("peers", `the node at ${url.host} is still starting, and ${line}`, peerAdvice));
  };
  const outcomes = await Promise.allSettled(pages.map(ask));
  return outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? outcome.value : []));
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
