// Tests what may differ in a listener's renewed certificate, and how a client authenticates with a signed assertion instead of a secret.
import { createPublicKey, generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@blumfeld/broker/test-support/broker-fixture.ts";
import { systemClock } from "@blumfeld/host/process";
import { credentialsFrom, TlsSource } from "@blumfeld/host/security";
import { jwtVerify } from "jose";
import { afterAll, describe, expect, test } from "vitest";
import { authority, type CertificateOptions } from "./certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-renewal-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("a listener's next certificate", async () => {
  const root = await authority();
  const path = join(folder, "broker.pem");
  const write = async (options: CertificateOptions): Promise<string> => {
    const { certificateChain, privateKey } = await root.issue(options);
    writeFileSync(path, `${privateKey}\n${certificateChain}`);
    return certificateChain;
  };

  const old: CertificateOptions = { name: "CN=broker", hosts: ["broker.example", "127.0.0.1"] };
  const cases: readonly (readonly [string, CertificateOptions, Record<string, string>, boolean])[] = [
    ["the same names", old, {}, true],
    ["another name", { ...old, name: "CN=other" }, {}, false],
    ["another name, where that is meant", { ...old, name: "CN=other" }, { "ssl.allow.dn.changes": "true" }, true],
    ["an address more", { ...old, hosts: [...old.hosts!, "new.example"] }, {}, true],
    ["an address fewer", { ...old, hosts: ["broker.example"] }, {}, false],
    ["an address fewer, where that is meant", { ...old, hosts: [] }, { "ssl.allow.san.changes": "true" }, true],
  ];
  test.each(cases)("%s", async (_case, next, settings, isTaken) => {
    await write(old);
    const texts: Record<string, string> = { "ssl.keystore.location": path, ...settings };
    const text = (name: string): string | null => texts[name] ?? null;
    const source = TlsSource.from({ text, side: "server", clock: systemClock, logger: silentLogger, what: "a test" });
    if ("problem" in source) throw new Error(source.problem);
    const before = source.now().identities[0]!.certificateChain;
    await write(next);
    source.expire();
    expect(source.now().identities[0]!.certificateChain !== before).toBe(isTaken);
  });
});

describe("a client's assertion (RFC 7523)", () => {
  const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const curve = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const keyFile = (name: string, { privateKey }: typeof rsa, passphrase?: string): string => {
    const cipher = passphrase === undefined ? {} : { cipher: "aes-256-cbc", passphrase };
    const path = join(folder, name);
    writeFileSync(path, privateKey.export({ type: "pkcs8", format: "pem", ...cipher }));
    return path;
  };

  async function formFrom(settings: Readonly<Record<string, string>>): Promise<URLSearchParams> {
    let form = "";
    const provider = http.createServer(async (request, response) => {
      expect(request.headers.authorization).toBeUndefined();
      for await (const chunk of request) form += chunk;
      response.end(JSON.stringify({ access_token: "granted", expires_in: 60 }));
    });
    await new Promise<void>((resolve) => provider.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/token`;
    const texts: Record<string, string> = { "sasl.oauthbearer.token.endpoint.url": url, ...settings };
    const context = { jaasSetting: "sasl.jaas.config", allowedUrls: [url] };
    const credentials = credentialsFrom("OAUTHBEARER", (name) => texts[name] ?? null, context);
    if (!("token" in credentials)) throw new Error(JSON.stringify(credentials));
    expect(await credentials.token()).toBe("granted");
    provider.close();
    return new URLSearchParams(form);
  }

  const claims = {
    "sasl.oauthbearer.assertion.claim.aud": "provider",
    "sasl.oauthbearer.assertion.claim.iss": "loader",
    "sasl.oauthbearer.assertion.claim.sub": "loader",
  };

  test.each([
    ["RS256", rsa, undefined],
    ["ES256", curve, "open sesame"],
  ] as const)("signed by %s", async (algorithm, keys, passphrase) => {
    const template = join(folder, "template.json");
    writeFileSync(template, JSON.stringify({ header: { kid: "seven" }, payload: { team: "data" } }));
    const form = await formFrom({
      ...claims,
      "sasl.oauthbearer.assertion.algorithm": algorithm,
      "sasl.oauthbearer.assertion.private.key.file": keyFile(`${algorithm}.pem`, keys, passphrase),
      ...(passphrase === undefined ? {} : { "sasl.oauthbearer.assertion.private.key.passphrase": passphrase }),
      "sasl.oauthbearer.assertion.template.file": template,
      "sasl.oauthbearer.assertion.claim.jti.include": "true",
    });
    expect(form.get("grant_type")).toBe("client_credentials");
    expect(form.get("client_assertion_type")).toBe("urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
    const publicKey = createPublicKey(keys.publicKey.export({ type: "spki", format: "pem" }));
    const bound = { audience: "provider", issuer: "loader", subject: "loader" };
    const { payload, protectedHeader } = await jwtVerify(form.get("client_assertion")!, publicKey, bound);
    expect(protectedHeader).toEqual({ alg: algorithm, typ: "JWT", kid: "seven" });
    expect(payload).toMatchObject({ team: "data", jti: expect.any(String) });
    expect(payload.exp! - payload.iat!).toBe(300);
  });

  test("from a file, read for each token", async () => {
    const path = join(folder, "assertion.jwt");
    writeFileSync(path, "made.by.others\n");
    const form = await formFrom({ "sasl.oauthbearer.assertion.file": path });
    expect(form.get("client_assertion")).toBe("made.by.others");
  });

  test("a key of another kind, or none, is told before anybody is asked", () => {
    const settings: Record<string, string> = {
      "sasl.oauthbearer.token.endpoint.url": "http://127.0.0.1:1/token",
      "sasl.oauthbearer.assertion.private.key.file": keyFile("curve.pem", curve),
    };
    const context = { jaasSetting: "sasl.jaas.config", allowedUrls: ["http://127.0.0.1:1/token"] };
    const problem = () => credentialsFrom("OAUTHBEARER", (name) => settings[name] ?? null, context);
    expect(problem()).toMatchObject({ setting: "sasl.oauthbearer.assertion.algorithm" });
    settings["sasl.oauthbearer.assertion.private.key.file"] = join(folder, "none.pem");
    expect(problem()).toMatchObject({ problem: expect.stringContaining("ENOENT") });
  });
});
