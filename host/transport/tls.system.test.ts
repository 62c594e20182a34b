// Tests TLS connections: with the tests that every implementation of the Network interface has to pass, and with further ones for handshakes that do not end
// and certificates that change.

import { once } from "node:events";
import net from "node:net";
import { Duplex } from "node:stream";
import { connect as connectSecurely, createServer, type TLSSocket } from "node:tls";
import type { Connection, ConnectionHandler, Network, TlsIdentity, TlsMaterial } from "@blumfeld/core/base";
import { authority, materialDefaults } from "@blumfeld/testing/suites/security/certificates.ts";
import { frameOf, networkCompliance } from "@blumfeld/testing/support/compliance/network.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { decryptInto, readInto } from "./accepted.ts";
import { addressHandshakesAtFirst } from "./tcp-limits.ts";
import { TcpNetwork } from "./tcp-network.ts";

const root = await authority();
const serverMaterial: TlsMaterial = {
  ...materialDefaults,
  identities: [await root.issue({ name: "CN=broker", hosts: ["localhost", "127.0.0.1"], use: "server" })],
};
const clientMaterial: TlsMaterial = { ...materialDefaults, trusted: [root.certificateChain] };

/** Returns the same network, but with all connections encrypted. */
function encrypted(network: Network): Network {
  return {
    listen: (options, accept) => network.listen({ ...options, tls: () => serverMaterial }, accept),
    connect: (options, handlerOf) => network.connect({ ...options, tls: clientMaterial }, handlerOf),
  };
}

networkCompliance("TLS", () => {
  const network = new TcpNetwork();
  return { network: encrypted(network), dispose: async () => network.destroyAll() };
});

it.each([
  ["directly", decryptInto, 0],
  ["by way of Node's own buffers", readInto, 1],
])("an accepted TLS socket puts the same bytes into the given memory %s", async (_, into, dataListenerCount) => {
  const { certificateChain: cert, privateKey: key } = serverMaterial.identities[0]!;
  const sent = frameOf(1, 100_000);
  const received: Buffer[] = [];
  const callback = (length: number, region: Uint8Array): boolean =>
    received.push(Buffer.from(region).subarray(0, length)) > 0;
  const server = createServer({ cert, key }, (socket) =>
    into(socket, { buffer: () => Buffer.alloc(5_000), callback }).resume(),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as net.AddressInfo;
  connectSecurely({ host: "127.0.0.1", port, ca: root.certificateChain }).end(sent).resume();
  const [socket] = (await once(server, "secureConnection")) as [TLSSocket];
  expect(socket.listenerCount("data")).toBe(dataListenerCount);
  await once(socket, "end");
  expect(Buffer.concat(received).equals(sent)).toBe(true);
});

describe("TLS handshakes", () => {
  let network: TcpNetwork;
  const sockets: net.Socket[] = [];
  afterEach(() => {
    network.destroyAll();
    for (const socket of sockets.splice(0)) socket.destroy();
  });

  async function serve(tls: () => TlsMaterial, handshakeMsMax = 5_000) {
    network = new TcpNetwork({ handshakeMsMax });
    const seen = { unsecured: [] as string[], dismissed: 0, accepted: [] as Connection[] };
    const handler: ConnectionHandler = { frameBytesMax: () => 1_000_000, onFrame: () => {}, onClose: () => {} };
    const listener = await network.listen(
      {
        host: "127.0.0.1",
        port: 0,
        tls,
        dismissed: () => seen.dismissed++,
        unsecured: (_address, reason) => void seen.unsecured.push(reason),
      },
      (connection) => {
        seen.accepted.push(connection);
        return handler;
      },
    );
    const connect = (tls: TlsMaterial, host = "127.0.0.1"): Promise<Connection> =>
      network.connect({ host, port: listener.port, timeoutMs: 30_000, tls }, () => handler);
    return { port: listener.port, seen, connect };
  }

  async function open(port: number): Promise<net.Socket> {
    const socket = net.connect(port, "127.0.0.1");
    sockets.push(socket);
    socket.on("error", () => {});
    await new Promise((resolve) => socket.once("connect", resolve));
    return socket;
  }

  async function until(condition: () => boolean): Promise<void> {
    await expect.poll(condition, { interval: 10 }).toBe(true);
  }

  it("tells plain bytes by an alert that they are out of place", async () => {
    const { port, seen } = await serve(() => serverMaterial);
    const socket = await open(port);
    const answer = new Promise<Buffer>((resolve) => socket.once("data", resolve));
    socket.write(frameOf(1, 20));
    expect((await answer).toString("hex")).toBe("1503030002020a");
    await until(() => seen.dismissed === 1);
    expect(seen.unsecured).toEqual(["the peer does not use TLS"]);
  });

  it("ends who says nothing, half a greeting or goes, and counts each once", async () => {
    const { port, seen } = await serve(() => serverMaterial, 100);
    await open(port);
    (await open(port)).write(Buffer.from("1603010200010001fc0303", "hex"));
    (await open(port)).destroy();
    await until(() => seen.unsecured.length === 3);
    await letTimePass(150, "the handshake timeout of the peer that left must not fire");
    expect(seen.dismissed).toBe(3);
    expect(seen.accepted).toHaveLength(0);
    expect(seen.unsecured.filter((reason) => reason === "the TLS handshake did not finish within 100 ms")).toHaveLength(
      2,
    );
  });

  it("starts only a few handshakes of an address that finishes none, and the others when those end", async () => {
    const { port, seen } = await serve(() => serverMaterial, 60_000);
    const hello = await new Promise<Buffer>((resolve) => {
      const pipe = new Duplex({ read() {}, write: (chunk: Buffer) => resolve(chunk) });
      connectSecurely({ socket: pipe }).on("error", () => {});
    });
    const answered: net.Socket[] = [];
    for (let index = 0; index < addressHandshakesAtFirst + 3; index++) {
      const socket = await open(port);
      socket.once("data", () => answered.push(socket)).write(hello);
    }
    await expect.poll(() => answered.length).toBe(addressHandshakesAtFirst);
    // The listener has read all earlier connections when it refuses these. Each takes some turns of the event loop, in which it could start a handshake.
    for (let index = 1; index <= 5; index++) {
      (await open(port)).write(frameOf(1, 20));
      await expect.poll(() => seen.dismissed).toBe(index);
    }
    expect(answered).toHaveLength(addressHandshakesAtFirst);
    for (const socket of answered.slice(0, 3)) socket.destroy();
    await expect.poll(() => answered.length).toBe(addressHandshakesAtFirst + 3);
  });

  it("serves a client while handshakes from its address are stalled", async () => {
    const { connect, port, seen } = await serve(() => serverMaterial, 10_000);
    for (let index = 0; index < addressHandshakesAtFirst; index++) (await open(port)).write(Buffer.from([0x16]));
    await connect(clientMaterial);
    expect(seen.unsecured).toEqual([]);
  });

  it("serves many clients that connect from one address at once", async () => {
    const { connect, seen } = await serve(() => serverMaterial, 60_000);
    await Promise.all(Array.from({ length: 5 * addressHandshakesAtFirst }, () => connect(clientMaterial)));
    await expect.poll(() => seen.accepted.length).toBe(5 * addressHandshakesAtFirst);
  });

  it.each([
    [null, null, "TLS_AES_128_GCM_SHA256"],
    [null, "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"],
    [null, "TLS_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384"],
    ["TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256", null, "TLS_AES_256_GCM_SHA384"],
  ])("with the suites %s on the server and %s on the client, chooses %s", async (server, client, chosen) => {
    const { connect } = await serve(() => ({ ...serverMaterial, ciphers: server }));
    for (const host of ["localhost", "127.0.0.1"])
      expect((await connect({ ...clientMaterial, ciphers: client }, host)).tls?.cipher).toBe(chosen);
  });

  it("shows new certificates to new connections, while those that stand go on", async () => {
    let material = serverMaterial;
    const { connect, seen } = await serve(() => material);
    const first = await connect(clientMaterial);
    const other = await authority("CN=Other authority");
    material = { ...serverMaterial, identities: [await other.issue({ name: "CN=broker", hosts: ["127.0.0.1"] })] };
    await expect(connect(clientMaterial)).rejects.toThrow(/self.signed|verify|issuer/i);
    await connect({ ...clientMaterial, trusted: [other.certificateChain] });
    await until(() => seen.accepted.length === 2);
    let isSent = false;
    first.send([frameOf(1, 10)], () => {
      isSent = true;
    });
    await until(() => isSent);
  });

  it("trusts what the truststore names, an authority that another signed and the peer's own certificate too, on both sides", async () => {
    const issuing = await root.issue({ name: "CN=issuing", isAuthority: true });
    const broker = await issuing.issue({ name: "CN=broker", hosts: ["localhost", "127.0.0.1"], use: "server" });
    const alice = await issuing.issue({ name: "CN=alice", use: "client" });
    const withChain = (one: TlsIdentity): TlsIdentity => ({
      certificateChain: one.certificateChain + issuing.certificateChain,
      privateKey: one.privateKey,
    });
    for (const [identities, trusted] of [
      [[broker, alice], [issuing]],
      [[broker, alice].map(withChain), [issuing]],
      [[broker, alice].map(withChain), [root]],
      [
        [broker, alice],
        [broker, alice],
      ],
    ] as const) {
      const material = { ...materialDefaults, trusted: trusted.map((one) => one.certificateChain) };
      const clientAuth = "required";
      const { connect, seen } = await serve(() => ({ ...material, identities: [identities[0]!], clientAuth }));
      // Connects twice: with a requested server name (SNI), and without one, because an IP address is not sent as a name. Node.js creates the server's TLS
      // context in a different way for each case, so both must be tested.
      for (const host of ["localhost", "127.0.0.1"]) await connect({ ...material, identities: [identities[1]!] }, host);
      await until(() => seen.accepted.length === 2);
      expect(seen.unsecured).toEqual([]);
      network.destroyAll();
    }
  });

  it("lets no certificate vouch for another unless it is an authority's", async () => {
    const leaf = await root.issue({ name: "CN=leaf", hosts: ["127.0.0.1"] });
    const forged = await leaf.issue({ name: "CN=broker", hosts: ["127.0.0.1"], use: "server" });
    const identities = [
      { certificateChain: forged.certificateChain + leaf.certificateChain, privateKey: forged.privateKey },
    ];
    const { connect } = await serve(() => ({ ...serverMaterial, identities }));
    for (const trusted of [leaf, root])
      await expect(connect({ ...clientMaterial, trusted: [trusted.certificateChain] })).rejects.toThrow(/CA|purpose/);
  });

  it("shows the certificate of the name that was asked for", async () => {
    const identities = [
      await root.issue({ name: "CN=one", hosts: ["one.test"] }),
      await root.issue({ name: "CN=two", hosts: ["localhost"] }),
    ];
    const { connect } = await serve(() => ({ ...serverMaterial, identities }));
    await connect(clientMaterial, "localhost");
    await expect(connect(clientMaterial)).rejects.toMatchObject({ code: "ERR_TLS_CERT_ALTNAME_INVALID" });
  });
});
