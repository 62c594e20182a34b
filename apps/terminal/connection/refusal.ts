// Tells the user at once that no broker listens. The command still waits, because a script may have just started one.
import type { ClientOptions } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";
import { TcpNetwork } from "@blumfeld/host/transport";
import { refusedNextStep } from "../failure.ts";
import type { CliIo } from "../io.ts";

type Network = NonNullable<NonNullable<ClientOptions["ports"]>["network"]>;

/** The error of a shorter wait comes soon enough. Commands that can do without a broker wait no longer either. */
const silentWaitMsMax = 5000;

/** The outputs that have the message already. A command may use several clients. */
const told = new WeakSet<CliIo>();

/** Returns the options with a network that reports when all bootstrap addresses have refused the connection. */
export function reportingRefusal<Options extends ClientOptions>(io: CliIo, options: Options, waitMs: number): Options {
  if (waitMs <= silentWaitMsMax) return options;
  const inner: Network = options.ports?.network ?? new TcpNetwork();
  const addresses = new Set([options.bootstrapServers].flat().flatMap(commaList));
  const refused = new Set<string>();
  let hasConnected = false;
  const onRefused = (address: string): void => {
    if (hasConnected || refused.add(address).size < addresses.size || told.has(io)) return;
    told.add(io);
    const seconds = Math.round(waitMs / 1000);
    io.error(`No broker listens on ${[...addresses].join(", ")}. Waiting up to ${seconds} s; ${refusedNextStep}\n`);
  };
  const network: Network = {
    listen: (...args) => inner.listen(...args),
    async connect(peer, handlerOf) {
      try {
        const connection = await inner.connect(peer, handlerOf);
        hasConnected = true;
        return connection;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ECONNREFUSED") onRefused(`${peer.host}:${peer.port}`);
        throw error;
      }
    },
  };
  return { ...options, ports: { ...options.ports, network } };
}
