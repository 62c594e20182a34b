// Tells whether a server listens at an address, without sending it anything.

import { parseHostAndPort } from "@blumfeld/core/model/settings";
import { dialTcp } from "./outgoing.ts";

const connectMsMax = 3_000;
/** A proxy whose server is gone accepts a connection, and closes it at once. */
const stayMs = 300;

/**
 * Returns the IP address and port of the server at `host:port`, or null if none keeps a connection open. All addresses
 * of this machine count as one.
 */
export function findServer(address: string): Promise<string | null> {
  const place = parseHostAndPort(address.trim());
  if (place === null) return Promise.resolve(null);
  return new Promise((resolve) => {
    const socket = dialTcp({ ...place, timeout: connectMsMax });
    let server: string | null = null;
    socket.on("connect", () => {
      server = `${socket.remoteAddress === socket.localAddress ? "localhost" : socket.remoteAddress}:${place.port}`;
      socket.setTimeout(stayMs);
    });
    socket.on("timeout", () => {
      resolve(server);
      socket.destroy();
    });
    // A broker never speaks first.
    socket.on("data", () => socket.destroy());
    socket.on("error", () => resolve(null));
    socket.on("close", () => resolve(null));
  });
}
