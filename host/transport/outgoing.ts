// The one place for the options of outgoing TCP connections, and for the order in which a name's addresses are tried.
import type { LookupAddress } from "node:dns";
import type { Agent } from "node:http";
import net, { type LookupFunction, type Socket } from "node:net";
import tls from "node:tls";
import { RecentMap } from "@blumfeld/core/base";
import { systemLookup } from "./listening.ts";

/**
 * The kernel probes a connection that was idle for this long. So a vanished peer is noticed, and the gateways of
 * clouds, which forget a connection after four to six minutes, keep it.
 */
export const keepAliveMs = 30_000;

/** For a driver that opens its sockets itself. */
export const outgoingOptions = {
  noDelay: true,
  keepAliveInitialDelay: keepAliveMs,
  // Node's 250 ms would abandon an address on another continent, or one whose first packet is lost.
  autoSelectFamilyAttemptTimeout: 1500,
} as const;

export interface Destination {
  readonly host?: string | null | undefined;
  readonly port?: number | string | null | undefined;
  readonly lookup?: LookupFunction | undefined;
}

/** The addresses and ports whose last connection brought no byte, each with the number of that failure. */
const failures = new RecentMap<string, number>(1000);
let failureCount = 0;

/** Puts the addresses that have failed last, so that one which only accepts connections cannot hide the others. */
function byFailures({ lookup = systemLookup, port }: Destination): LookupFunction {
  const rankOf = ({ address }: LookupAddress): number => failures.get(`${address} ${port}`) ?? 0;
  return (host, options, callback) =>
    lookup(host, options, (error, found, family) =>
      callback(
        error,
        Array.isArray(found) ? found.toSorted((one, other) => rankOf(one) - rankOf(other)) : found,
        family,
      ),
    );
}

function dial<Options extends Destination, Opened extends Socket>(
  options: Options,
  connect: (options: Options) => Opened,
): Opened {
  const { autoSelectFamilyAttemptTimeout } = outgoingOptions;
  const socket = connect({ ...options, autoSelectFamilyAttemptTimeout, lookup: byFailures(options) });
  // Node ignores these two as options of `socket.connect` and of `tls.connect`.
  socket.setNoDelay(true).setKeepAlive(true, keepAliveMs);
  const note = (address: string, hasFailed: boolean): void =>
    void failures.set(`${address} ${options.port}`, hasFailed ? ++failureCount : 0);
  socket.on("connectionAttemptTimeout", (address: string) => note(address, true));
  return socket.once("connect", () => {
    const { remoteAddress = "" } = socket;
    socket.once("close", () => note(remoteAddress, socket.bytesRead === 0));
  });
}

export const dialTcp = (options: net.TcpNetConnectOpts): Socket => dial(options, (all) => net.connect(all));

export const dialTls = (options: tls.ConnectionOptions): tls.TLSSocket => dial(options, (all) => tls.connect(all));

/** For a driver that takes a socket and calls `connect(port, host)` on it. */
export function socketToDial(lookup?: LookupFunction): Socket {
  const socket = new net.Socket();
  const connect = socket.connect.bind(socket);
  const dialing = (port: number | string, host: string): Socket =>
    typeof port === "string" ? connect(port) : dial({ host, port, lookup }, (all) => connect(all));
  return Object.assign(socket, { connect: dialing });
}

/** Resolves every name to the address with which this socket is connected. */
export function sameAddress({ remoteAddress: address = "", remoteFamily }: Socket): LookupFunction {
  const family = remoteFamily === "IPv6" ? 6 : 4;
  return (_host, { all }, callback) => process.nextTick(callback, null, all ? [{ address, family }] : address, family);
}

/** Makes an agent open its connections in the same way. */
export function withOutgoingOptions<Given extends Agent>(agent: Given): Given {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, onCreated) => {
    const open = (all: typeof options) => connect(all, onCreated) as Socket;
    return options.path ? open(options) : dial(options, open);
  };
  return Object.assign(agent, { keepAliveMsecs: keepAliveMs });
}
