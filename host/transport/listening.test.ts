// Tests a host name with several addresses: listening binds all that belong to this machine, and connecting tries each of them. The test resolves the names
// itself.
import net, { type LookupFunction } from "node:net";
import type { Connection, ConnectionHandler, TlsMaterial } from "@blumfeld/core/base";
import { authority, materialDefaults } from "@blumfeld/testing/suites/security/certificates.ts";
import { afterEach, describe, expect, test } from "vitest";
import { listenOn } from "./listening.ts";
import { TcpNetwork } from "./tcp-network.ts";

/** A function like dns.lookup that knows only the given names. */
function lookupOf(names: Readonly<Record<string, readonly string[]>>): LookupFunction {
  return (name, { all }, callback) => {
    const found = (names[name] ?? []).map((address) => ({ address, family: net.isIP(address) }));
    if (all === true) callback(null, found);
    else callback(null, found[0]!.address, found[0]!.family);
  };
}

const isBindable = (address: string): Promise<boolean> =>
  new Promise((resolve) => {
    const server = net.createServer().once("error", () => resolve(false));
    server.listen(0, address, () => server.close(() => resolve(true)));
  });
/**
 * Finds out at which of these addresses this machine can listen. Not every machine has IPv6 (`::1`). 127.0.0.2 works on Linux, which accepts connections on all
 * of 127.0.0.0/8, but not on every system.
 */
const bindable = await Promise.all(
  ["::1", "127.0.0.2", "127.0.0.1"].map(async (one) => ((await isBindable(one)) ? one : "")),
);
const addresses = bindable.filter((address) => address !== "");
/** An address that no machine has, because it is reserved for documentation (RFC 5737). */
const elsewhere = "192.0.2.1";
const handler: ConnectionHandler = { frameBytesMax: () => 1_000_000, onFrame: () => {}, onClose: () => {} };

let network: TcpNetwork;
afterEach(() => network?.destroyAll());

/** Tries to connect. Resolves with "connected" or the system's error code. */
function dial(host: string, port: number): Promise<string> {
  return new Promise((resolve) => {
    const socket = net.connect({ host, port });
    socket.once("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.once("connect", () => {
      socket.destroy();
      resolve("connected");
    });
  });
}

describe("a name with several addresses", () => {
  test("is bound on all that are this machine's, on one port, until it is closed", async () => {
    network = new TcpNetwork({}, lookupOf({ "node.test": [elsewhere, ...addresses, "127.0.0.1"] }));
    const accepted: Connection[] = [];
    const listener = await network.listen({ host: "node.test", port: 0 }, (connection) => {
      accepted.push(connection);
      return handler;
    });
    expect(net.isIPv4(listener.host)).toBe(true);
    for (const address of addresses) expect(await dial(address, listener.port)).toBe("connected");
    await listener.close();
    for (const address of addresses) expect(await dial(address, listener.port)).toBe("ECONNREFUSED");
  });

  test("that are all elsewhere cannot be bound, nor one whose port somebody has", async () => {
    network = new TcpNetwork({}, lookupOf({ "other.test": [elsewhere], "node.test": addresses }));
    const listen = (host: string, port: number) => network.listen({ host, port }, () => handler);
    await expect(listen("other.test", 0)).rejects.toMatchObject({ code: "EADDRNOTAVAIL" });
    const { port } = await listen(addresses.at(-1)!, 0);
    await expect(listen("node.test", port)).rejects.toMatchObject({ code: "EADDRINUSE" });
    for (const address of addresses.slice(0, -1)) expect(await dial(address, port)).toBe("ECONNREFUSED");
  });

  test("takes a port that is free on all of them", async () => {
    network = new TcpNetwork();
    const takenFirst = net.createServer();
    let asked = 0;
    const serverOf = (): net.Server => {
      const server = net.createServer();
      // `listenOn` lets the system choose a free port when it binds the first address. In this test, another server then takes the same port at the next
      // address. So `listenOn` must begin again with another port.
      if (++asked === 1)
        server.prependOnceListener("listening", () => {
          takenFirst.listen((server.address() as net.AddressInfo).port, "127.0.0.1");
        });
      return server;
    };
    const [first] = addresses;
    const { port, servers } = await listenOn({ host: "node.test", port: 0 }, serverOf, (_name, _options, callback) =>
      callback(
        null,
        [first!, "127.0.0.1"].map((address) => ({ address, family: 4 })),
      ),
    );
    expect(servers.map((server) => (server.address() as net.AddressInfo).port)).toEqual([port, port]);
    for (const server of [...servers, takenFirst]) server.close();
  });

  test("is dialled until one answers, encrypted or not", async () => {
    const root = await authority();
    const identity = await root.issue({ name: "CN=broker", hosts: ["node.test"] });
    const server: TlsMaterial = { ...materialDefaults, identities: [identity] };
    const client: TlsMaterial = { ...materialDefaults, trusted: [root.certificateChain] };
    network = new TcpNetwork({}, lookupOf({ "node.test": [...addresses.slice(0, -1), "127.0.0.1"] }));
    for (const tls of [null, { server, client }]) {
      const secured = tls === null ? {} : { tls: () => tls.server };
      const { port } = await network.listen({ host: "127.0.0.1", port: 0, ...secured }, () => handler);
      const dialled = { host: "node.test", port, timeoutMs: 5_000, ...(tls === null ? {} : { tls: tls.client }) };
      const connection = await network.connect(dialled, () => handler);
      expect(connection.remoteAddress).toBe("127.0.0.1");
    }
  });
});

describe.skipIf(!addresses.includes("::1"))("127.0.0.1", () => {
  test.each([
    [true, "connected"],
    [false, "ECONNREFUSED"],
  ])("with bothLoopbacks=%s, a client of ::1 gets: %s", async (bothLoopbacks, outcome) => {
    network = new TcpNetwork({}, undefined, bothLoopbacks);
    const { close, host, port } = await network.listen({ host: "127.0.0.1", port: 0 }, () => handler);
    expect([host, await dial(host, port), await dial("::1", port)]).toEqual(["127.0.0.1", "connected", outcome]);
    await close();
    expect(await dial("::1", port)).toBe("ECONNREFUSED");
  });

  test.each(["127.0.0.1", "::1"])("a listener on %s reports a client of ::1 with that address", async (host) => {
    network = new TcpNetwork({}, undefined, true);
    const seen: string[] = [];
    const admit = (address: string): number => {
      seen.push(address);
      return 0;
    };
    const { close, port } = await network.listen({ host, port: 0, admit }, ({ remoteAddress }) => {
      seen.push(remoteAddress);
      return handler;
    });
    await network.connect({ host: "::1", port, timeoutMs: 5_000 }, () => handler);
    await expect.poll(() => seen).toEqual([host, host]);
    await close();
  });

  test("is bound alone if the port is taken on ::1, but ::1 never stands in for it", async () => {
    const listen = (host: string, port: number) => listenOn({ host, port }, () => net.createServer());
    const { port, servers } = await listen("127.0.0.1", 0);
    servers[0]!.close();
    const alone = await listen("127.0.0.1", port);
    expect(alone.servers.map((server) => server.address())).toMatchObject([{ address: "127.0.0.1", port }]);
    servers[1]!.close();
    await expect(listen("127.0.0.1", port)).rejects.toMatchObject({ code: "EADDRINUSE" });
    alone.servers[0]!.close();
  });
});
