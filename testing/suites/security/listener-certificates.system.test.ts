// Tests which certificate a TLS listener presents, as Node.js's own TLS client sees it: depending on the requested host name, and after a renewal, which must
// not close open connections.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type TLSSocket } from "node:tls";
import { ApiKey, decodeResponseFrame, encodeRequestFrame } from "@blumfeld/core/protocol";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { authority, type Issued } from "./certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-certificates-"));
const path = join(folder, "broker.pem");
const renewalMsMax = 10_000;
let root: Issued;
let broker: RunningBroker;

async function writeStore(): Promise<void> {
  const identities = [
    await root.issue({ name: "CN=inside", hosts: ["inside.example", "127.0.0.1"] }),
    await root.issue({ name: "CN=outside", hosts: ["*.outside.example"] }),
  ];
  writeFileSync(path, identities.map(({ certificateChain, privateKey }) => privateKey + certificateChain).join("\n"));
}

beforeAll(async () => {
  root = await authority();
  await writeStore();
  const properties = {
    "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": path,
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": root.certificateChain.trim(),
  };
  broker = await startBroker({ storage: "memory", port: 0, properties });
}, 30_000);
afterAll(async () => {
  await broker?.close();
  rmSync(folder, { recursive: true, force: true });
});

function dial(servername: string): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port: broker.port, host: "127.0.0.1", servername, ca: root.certificateChain }, () =>
      resolve(socket),
    );
    socket.once("error", reject);
  });
}

async function certificateFor(servername: string): Promise<{ readonly name: string; readonly serial: string }> {
  const socket = await dial(servername);
  const { serialNumber, subject } = socket.getPeerCertificate();
  socket.destroy();
  return { name: String(subject.CN), serial: serialNumber };
}

test("the certificate that bears the name which a client asks for (SNI)", async () => {
  expect((await certificateFor("inside.example")).name).toBe("inside");
  expect((await certificateFor("broker-1.outside.example")).name).toBe("outside");
  // For an unknown host name the listener presents its first certificate, and a client that verifies the name refuses it.
  await expect(dial("elsewhere.example")).rejects.toMatchObject({ code: "ERR_TLS_CERT_ALTNAME_INVALID" });
});

test("a renewed certificate is shown to new connections; those that are open go on", async () => {
  const open = await dial("inside.example");
  const before = await certificateFor("inside.example");
  await writeStore();
  const renewed = async (): Promise<boolean> => (await certificateFor("inside.example")).serial !== before.serial;
  await expect.poll(renewed, { timeout: renewalMsMax, interval: 200 }).toBe(true);
  const answer = new Promise<Buffer>((resolve) => open.once("data", resolve));
  open.write(Buffer.concat(encodeRequestFrame(ApiKey.ApiVersions, 0, { correlationId: 5, clientId: null }, {})));
  expect(decodeResponseFrame(ApiKey.ApiVersions, 0, (await answer).subarray(4)).errorCode).toBe(0);
  open.destroy();
}, 30_000);
