// The network of a producer without transactions. Nothing at the brokers keeps such a producer from writing for tasks
// that another instance has by now, and an old value in a changelog would replace a newer one. So Produce requests wait
// here, right before the socket, until the instance is certain to be in its group.
import type { MembershipLease } from "@blumfeld/client";
import type { Connection, Network, SentBytes } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";

export function leasedNetwork(network: Network, lease: MembershipLease): Network {
  return {
    listen: (options, accept) => network.listen(options, accept),
    async connect(options, handlerOf) {
      let leased!: Connection;
      await network.connect(options, (connection) => {
        leased = leasedConnection(connection, lease);
        return handlerOf(leased);
      });
      return leased;
    },
  };
}

/** The API key follows the size of the frame. */
function isProduce([head]: readonly SentBytes[]): boolean {
  return head instanceof Uint8Array && head[4] === 0 && head[5] === ApiKey.Produce;
}

function leasedConnection(connection: Connection, lease: MembershipLease): Connection {
  const { localAddress, localPort, remoteAddress, remotePort, tls } = connection;
  /** The first frame waits for the lease, and the others behind it, because requests must stay in their order. */
  const held: { readonly chunks: readonly SentBytes[]; readonly sent: (() => void) | undefined }[] = [];
  const release = (): void => {
    while (held.length > 0) {
      if (isProduce(held[0]!.chunks) && !lease.isValid) return void lease.renewed().then(release);
      const { chunks, sent } = held.shift()!;
      connection.send(chunks, sent);
      connection.flush?.();
    }
  };
  const drop = (): void => {
    for (const { sent } of held.splice(0)) sent?.();
  };
  return {
    localAddress,
    localPort,
    remoteAddress,
    remotePort,
    tls,
    get unsentBytes() {
      return connection.unsentBytes;
    },
    send(chunks, sent) {
      if (held.push({ chunks, sent }) === 1) release();
    },
    pause: () => connection.pause(),
    resume: () => connection.resume(),
    close() {
      connection.close();
      drop();
    },
    destroy() {
      connection.destroy();
      drop();
    },
  };
}
