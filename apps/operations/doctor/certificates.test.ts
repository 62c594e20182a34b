import { X509Certificate } from "node:crypto";
import type { Network, TlsMaterial } from "@blumfeld/core/base";
import { authorityEndingAt, certificateEndingAt } from "@blumfeld/testing/support/expiring-certificates.ts";
import { expect, test } from "vitest";
import { brokerCertificates, certificateFindingsIn, SeenCertificates, serviceCertificates } from "./certificates.ts";

const dayMs = 86_400_000;
const endMs = Date.UTC(2030, 0, 1);

test("the certificates of the doctor's own connections are judged by the time that is left", async () => {
  const authority = await authorityEndingAt(endMs + 30 * dayMs);
  const certificate = new X509Certificate((await certificateEndingAt(endMs, authority)).certificate).raw;
  const seen = new SeenCertificates();
  const network = seen.observe({ connect: async () => ({ tls: { certificate } }) } as unknown as Network);
  const place = { host: "127.0.0.1", port: 1, timeoutMs: 1 };
  await network.connect(place, () => expect.unreachable());
  expect(seen.findings(endMs)).toEqual([]);
  const tls = { identities: [], trusted: [authority.certificate] } as unknown as TlsMaterial;
  await network.connect({ ...place, tls }, () => expect.unreachable());
  const levels = [-28, -27, -7, -6, 3].map((days) => seen.findings(endMs + days * dayMs).map(({ level }) => level));
  expect(levels).toEqual([["ok"], ["warning"], ["warning"], ["problem"], ["problem", "warning"]]);
  expect(seen.findings(0)[0]!.text).toContain("CN=Blumfeld broker of 127.0.0.1:1 expires at 2030-01-01");
});

test("a metrics page names the certificates of other listeners", () => {
  const page = `up 1\nblumfeld_certificate_expiry_timestamp_seconds{broker="1",used_by="B",subject="O=x, CN=y"} ${endMs / 1000}\n`;
  expect(certificateFindingsIn("page", page, 0)).toEqual([]);
  expect(certificateFindingsIn("page", page, endMs)).toMatchObject([
    { level: "problem", text: "the certificate O=x, CN=y of B (page) expires at 2030-01-01T00:00:00.000Z" },
  ]);
});

test("a service is asked at its first address, and only an expired certificate makes its failure a finding", async () => {
  const asked: string[] = [];
  const respond = async (url: string) => {
    asked.push(url);
    return new Response('blumfeld_certificate_expiry_timestamp_seconds{used_by="B",subject="CN=y"} 1\n');
  };
  expect(await serviceCertificates("127.0.0.1:1/ ,127.0.0.1:2", respond, 0)).toMatchObject([{ level: "problem" }]);
  expect(asked).toEqual(["http://127.0.0.1:1/metrics"]);
  const after = (code: string) =>
    serviceCertificates("https://127.0.0.1:1", () => Promise.reject(Object.assign(new Error(code), { code })), 0);
  expect(await after("ECONNREFUSED")).toEqual([]);
  expect(await after("CERT_HAS_EXPIRED")).toMatchObject([{ text: expect.stringContaining("of https://127.0.0.1:1,") }]);
  expect(await brokerCertificates({ bootstrapServers: "127.0.0.1:1" }, 0)).toEqual([]);
});
