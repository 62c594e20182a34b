// Tests valid and invalid certificates of clients and brokers, with each way to verify them and both versions of TLS: 96 combinations. A connection counts as
// open only when a frame has come back, because in TLS 1.3 a client is connected before the server has verified its certificate.
import type { Connection, TlsIdentity, TlsMaterial } from "@blumfeld/core/base";
import { TcpNetwork } from "@blumfeld/host/transport";
import { afterAll, describe, expect, test } from "vitest";
import { frameOf } from "../../support/compliance/network.ts";
import { authority, type CertificateOptions, type Issued, materialDefaults } from "./certificates.ts";

const hourMs = 3_600_000;
const root = await authority();
const stranger = await authority("CN=Another authority");
const middle = await root.issue({ name: "CN=In between", isAuthority: true });
const chained = (leaf: Issued): TlsIdentity => ({
  privateKey: leaf.privateKey,
  certificateChain: `${leaf.certificateChain}${middle.certificateChain}`,
});

const network = new TcpNetwork();
afterAll(() => network.destroyAll());

/** Whether client and server accept each other's certificates, so that a frame can be sent and comes back. */
async function isThrough(server: TlsMaterial, client: TlsMaterial): Promise<boolean> {
  const listener = await network.listen({ host: "127.0.0.1", port: 0, tls: () => server }, (connection) => ({
    frameBytesMax: () => 100,
    onFrame: (frame) => connection.send([frameOf(1, frame.length)]),
    onClose: () => {},
  }));
  let connection: Connection | null = null;
  try {
    return await new Promise<boolean>((resolve) => {
      const handler = { frameBytesMax: () => 100, onFrame: () => resolve(true), onClose: () => resolve(false) };
      network
        .connect({ host: "127.0.0.1", port: listener.port, timeoutMs: 5_000, tls: client }, () => handler)
        .then(
          (opened) => {
            connection = opened;
            opened.send([frameOf(2, 10)]);
          },
          () => resolve(false),
        );
    });
  } finally {
    (connection as Connection | null)?.destroy();
    await listener.close();
  }
}

const versions = ["TLSv1.2", "TLSv1.3"] as const;
const only = (version: (typeof versions)[number]) => ({ versionMin: version, versionMax: version });
const broker = await root.issue({ name: "CN=broker", hosts: ["127.0.0.1"] });

describe("a client's certificate", async () => {
  const alice: CertificateOptions = { name: "CN=alice", use: "client" };
  const kinds: Readonly<Record<string, readonly [identity: TlsIdentity | null, isGood: boolean]>> = {
    "a good one": [await root.issue(alice), true],
    none: [null, false],
    "one that is over": [await root.issue({ ...alice, validMs: -hourMs }), false],
    "one of tomorrow": [await root.issue({ ...alice, fromMs: hourMs, validMs: 2 * hourMs }), false],
    "one of another authority": [await stranger.issue(alice), false],
    "one of its own": [await authority("CN=alice"), false],
    "one for servers": [await root.issue({ ...alice, use: "server" }), false],
    "one for signing code": [await root.issue({ ...alice, use: "code-signing" }), false],
    "one through an authority in between": [chained(await middle.issue(alice)), true],
    "one whose authority in between is missing": [await middle.issue(alice), false],
  };
  const cells = versions.flatMap((version) =>
    (["none", "requested", "required"] as const).flatMap((clientAuth) =>
      Object.keys(kinds).map((kind) => [version, clientAuth, kind] as const),
    ),
  );
  test.each(cells)("%s, client.auth=%s: %s", async (version, clientAuth, kind) => {
    const [identity, isGood] = kinds[kind]!;
    const server = { ...materialDefaults, identities: [broker], trusted: [root.certificateChain], clientAuth };
    const identities = identity === null ? [] : [identity];
    const client = { ...materialDefaults, ...only(version), identities, trusted: [root.certificateChain] };
    const mayPass = clientAuth === "none" || isGood || (clientAuth === "requested" && identity === null);
    expect(await isThrough(server, client)).toBe(mayPass);
  });
});

describe("a broker's certificate", async () => {
  const own: CertificateOptions = { name: "CN=broker", hosts: ["127.0.0.1"], use: "server" };
  const kinds: Readonly<Record<string, readonly [identity: TlsIdentity, isTrusted: boolean, isNamed: boolean]>> = {
    "a good one": [await root.issue(own), true, true],
    "one that is over": [await root.issue({ ...own, validMs: -hourMs }), false, true],
    "one of tomorrow": [await root.issue({ ...own, fromMs: hourMs, validMs: 2 * hourMs }), false, true],
    "one of another authority": [await stranger.issue(own), false, true],
    "one of its own": [await authority("CN=127.0.0.1"), false, false],
    "one for clients": [await root.issue({ ...own, use: "client" }), false, true],
    "one of another host": [await root.issue({ ...own, hosts: ["other.test", "127.0.0.2"] }), true, false],
    "one without a host": [await root.issue({ ...own, name: "CN=127.0.0.1", hosts: [] }), true, false],
    "one through an authority in between": [chained(await middle.issue(own)), true, true],
  };
  const cells = versions.flatMap((version) =>
    [true, false].flatMap((isHostChecked) => Object.keys(kinds).map((kind) => [version, isHostChecked, kind] as const)),
  );
  test.each(cells)("%s, host checked %s: %s", async (version, isHostChecked, kind) => {
    const [identity, isTrusted, isNamed] = kinds[kind]!;
    const server = { ...materialDefaults, ...only(version), identities: [identity], trusted: null };
    const client = { ...materialDefaults, trusted: [root.certificateChain], isHostChecked };
    expect(await isThrough(server, client)).toBe(isTrusted && (isNamed || !isHostChecked));
  });
});
