// Judges the certificates by OpenSSL's strict rules, which Python applies by default.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { createAuthority, createBrokerCertificate, crossCertificate, renewedAuthority } from "./certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-certificates-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const openssl = (...args: string[]): string => execFileSync("openssl", args, { cwd: folder, encoding: "utf8" });

/** `chain` begins with the broker's certificate. */
function verify(trusted: string, chain: readonly string[], ...flags: string[]): string {
  writeFileSync(join(folder, "trusted.pem"), trusted);
  writeFileSync(join(folder, "chain.pem"), chain.join(""));
  return openssl("verify", ...flags, "-CAfile", "trusted.pem", "-untrusted", "chain.pem", "chain.pem").trim();
}

test("a strict client accepts the broker through its own authority, and through one that has signed it", async () => {
  const nowMs = Date.now();
  const authority = await createAuthority(nowMs);
  const signer = await createAuthority(nowMs);
  const broker = await createBrokerCertificate(authority, ["localhost"], nowMs);
  const chain = [broker.certificate, (await crossCertificate(authority.certificate, signer))!];
  expect(verify(authority.certificate, chain, "-x509_strict")).toBe("chain.pem: OK");
  expect(verify(signer.certificate, chain, "-x509_strict")).toBe("chain.pem: OK");
  expect(await renewedAuthority(authority, nowMs)).toBeNull();
});

test("an authority without a key identifier is renewed, and its former copies still work", async () => {
  const extensions = [
    "basicConstraints=critical,CA:TRUE",
    "keyUsage=critical,keyCertSign",
    "subjectKeyIdentifier=none",
    "authorityKeyIdentifier=none",
  ];
  openssl(
    ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 3650 -keyout key.pem -out ca.pem".split(" "),
    ...["-subj", "/CN=Blumfeld development authority 1"],
    ...extensions.flatMap((extension) => ["-addext", extension]),
  );
  const read = (name: string): string => readFileSync(join(folder, name), "utf8");
  const former = { certificate: read("ca.pem"), privateKey: read("key.pem") };
  const { authority } = (await renewedAuthority(former, Date.now()))!;
  const chain = [(await createBrokerCertificate(authority, ["localhost"], Date.now())).certificate];
  expect(verify(authority.certificate, chain, "-x509_strict")).toBe("chain.pem: OK");
  expect(verify(former.certificate, chain)).toBe("chain.pem: OK");
});
