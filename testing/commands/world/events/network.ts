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

const awayMs = 15_000;
/**
 * A request that is sent just before the first probe ends with its own timeout of 30 seconds. Until then, a service may
 * refuse its users' calls.
 */
const noticedAfterMs = keepAliveMs + 32_000;
const continuedAfterMsMax = 90_000;
/** The gateways of clouds wait for minutes. Any time beyond the first probe shows the same. */
const forgetAfterMs = keepAliveMs + 5000;

/** The connections that the world's processes have opened, to each other or to an outside system. */
const openedConnections = () =>
  connectionsAmong(socketsOf([process.pid, ...descendantsOf(process.pid)])).filter(
    ({ client }) => client.pid !== process.pid,
  );

/** The brokers and services keep their addresses, because their certificates name them. */
async function vanish(world: World): Promise<void> {
  const startMs = performance.now();
  for (const { client, server } of openedConnections()) for (const end of [client, server]) deafen(end);
  for (const peer of world.peers.values()) peer.vanish();
  await letTimePass(awayMs, "the outside systems are away");
  for (const peer of world.peers.values()) await peer.comeBack();
  world.publishAddresses();
  await letTimePass(noticedAfterMs - awayMs, "the silent connections are noticed");
  await world.placeOrders();
  // The clocks are not hurried, so that the time is that of a real network.
  await world.judgeOutputs(0);
  const tookMs = Math.round(performance.now() - startMs);
  if (tookMs > continuedAfterMsMax) world.faults.set("network", `the work has continued only after ${tookMs} ms`);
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
