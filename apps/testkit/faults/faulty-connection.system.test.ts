// A FaultyConnection without faults behaves like any other connection: it passes the tests that every implementation of `Network` must pass.
import type { Network } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { TcpNetwork } from "@blumfeld/host/transport";
import { networkCompliance } from "@blumfeld/testing/support/compliance/network.ts";
import { FaultyConnection } from "./faulty-connection.ts";

networkCompliance("TCP, watched for faults", () => {
  const tcp = new TcpNetwork();
  const network: Network = {
    listen: (options, accept) =>
      tcp.listen(options, (connection) => {
        const faulty = new FaultyConnection(connection, { timers: systemTimers, strike: () => null });
        return faulty.begin(accept(faulty));
      }),
    connect: (options, handlerOf) => tcp.connect(options, handlerOf),
  };
  return { network, dispose: async () => tcp.destroyAll() };
});
