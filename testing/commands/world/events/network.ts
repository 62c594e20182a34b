// The events of the network: connections fall silent, without a reset. The kernel's timers keep their real speed.
import { readFileSync } from "node:fs";
import { keepAliveMs } from "@blumfeld/host/transport";
import {
  connectionsAmong,
  deafen,
  descendantsOf,
  idleMsOf,
  portOf,
  socketsOf,
} from "../../../support/kernel-sockets.ts";
import { letTimePass } from "../../../support/real-time.ts";
import type { World } from "../world.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

/** With the judge's patience, work has 90 seconds to continue. */
const awayMs = 15_000;
/** The gateways of clouds wait for minutes. Any time beyond the first probe shows the same. */
const forgetAfterMs = keepAliveMs + 5000;

/** The connections that the world's processes have opened, to each other or to an outside system. */
const openedConnections = () =>
  connectionsAmong(socketsOf([process.pid, ...descendantsOf(process.pid)])).filter(
    ({ client }) => client.pid !== process.pid,
  );

/** The brokers and services keep their addresses, because their certificates name them. */
async function vanish(world: World): Promise<void> {
  for (const { client, server } of openedConnections()) for (const end of [client, server]) deafen(end);
  for (const peer of world.peers.values()) peer.vanish();
  await letTimePass(awayMs, "the outside systems are away");
  for (const peer of world.peers.values()) await peer.comeBack();
  world.publishAddresses();
}

async function forgetIdleConnections(world: World): Promise<void> {
  await letTimePass(forgetAfterMs + 1000, "connections become idle");
  for (const { client, server } of openedConnections()) {
    if ([client, server].some((end) => (idleMsOf(end) ?? 0) < forgetAfterMs)) continue;
    for (const end of [client, server]) deafen(end);
    const command = readFileSync(`/proc/${client.pid}/cmdline`, "utf8").replaceAll("\0", " ");
    const isOwnPool =
      [...world.peers.values()].some(({ port }) => port === portOf(server.local)) && !command.includes("/blum ");
    if (!isOwnPool)
      world.faults.set(
        "network",
        `the gateway has forgotten a connection to port ${portOf(server.local)} of ${command}`,
      );
  }
}

export const networkEvents: readonly WorldEvent[] = [
  fixedEvent("vanish", "all peers vanish without a reset, and the databases return at other addresses", vanish),
  fixedEvent("forget", "a gateway forgets the connections that are idle", forgetIdleConnections),
];
