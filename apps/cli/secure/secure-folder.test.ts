import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { connect, createServer } from "node:tls";
import { expect, test } from "vitest";
import { temporaryFolder } from "../test-support/blum-process.ts";
import { createAuthority, createBrokerCertificate, crossCertificate } from "./certificates.ts";
import { openSecureFolder, type SecureFolder, type SecureNode } from "./secure-folder.ts";

const newFolder = (restored: SecureNode["restored"] = null) =>
  openSecureFolder(temporaryFolder(), { host: "127.0.0.1", port: 0, hasData: false, restored }, Date.now());

async function trusts(client: SecureFolder, broker: SecureFolder): Promise<boolean> {
  const pem = readFileSync(join(broker.path, "broker.pem"));
  await using server = createServer({ key: pem, cert: pem }, (socket) => socket.end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const ca = readFileSync(join(client.path, "ca.pem"));
  const socket = connect({ host: "127.0.0.1", port, ca, rejectUnauthorized: false });
  await once(socket.resume(), "close");
  return socket.authorized;
}

test("a standby's broker is trusted by its own clients and by its first source's, also after a restore", async () => {
  const source = await newFolder();
  const standby = await newFolder();
  const other = await newFolder();
  expect(await trusts(source, standby)).toBe(false);
  await standby.keyFiles.merge(source.keyFiles.read());
  await standby.keyFiles.merge(other.keyFiles.read());
  const restored = await newFolder({ items: {}, omitted: [], files: standby.keyFiles.read() });
  for (const broker of [standby, restored])
    expect(await Promise.all([source, standby, other].map((client) => trusts(client, broker)))).toEqual([
      true,
      true,
      false,
    ]);
});

test("a folder that did not serve the lake's files does not begin to after a restore", async () => {
  const { "serve-lake-files": _, ...files } = (await newFolder()).keyFiles.read();
  expect((await newFolder({ items: {}, omitted: [], files })).keyFiles.read()).toEqual(files);
});

test("only a generated authority signs another", async () => {
  const authority = await createAuthority(0);
  expect(
    await crossCertificate(authority.certificate, await createBrokerCertificate(authority, ["localhost"], 0)),
  ).toBeNull();
});
