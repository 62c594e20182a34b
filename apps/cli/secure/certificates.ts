// Creates certificates for development: a certificate authority, and a broker's certificate signed by it. Writes PEM, which Java, librdkafka and Node.js can
// read.

// @peculiar/x509 does not load without this polyfill.
import "reflect-metadata";
import { webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";

// The cast is needed because @peculiar/x509 expects the type that browsers have for `crypto`, and this project does not use browsers' types.
x509.cryptoProvider.set(webcrypto as never);

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const dayMs = 86_400_000;
const authorityName = "CN=Blumfeld development authority";
const authorityDays = 3650;
/** The broker's certificate is valid for this many days, because some clients refuse longer ones. */
const brokerDays = 397;
const renewalDays = 300;

/** Whether the broker's certificate is old, or is not valid yet because the clock was ahead when it was issued. */
export function isRenewalDue(issuedMs: number, nowMs: number): boolean {
  return nowMs >= issuedMs + renewalDays * dayMs || nowMs < issuedMs - dayMs;
}

export interface PemPair {
  readonly certificate: string;
  readonly privateKey: string;
}

/** Clients find an issuer by its name, so two authorities need different ids for one to sign the other. */
export async function createAuthority(nowMs: number, id = serialNumber().slice(-8)): Promise<PemPair> {
  return signAuthority(`${authorityName} ${id}`, await newKeys(), nowMs);
}

/**
 * Returns the authority with new dates if half of its life is over, if it is not valid yet, or if it has no key identifier;
 * otherwise null. Its name and key stay, so a client with a copy of the former certificate trusts the broker until `formerEndMs`.
 */
export async function renewedAuthority(authority: PemPair, nowMs: number) {
  const former = new x509.X509Certificate(authority.certificate);
  const { notAfter, notBefore, publicKey, subject } = former;
  const formerEndMs = notAfter.getTime();
  const isDue = nowMs < notBefore.getTime() || formerEndMs - nowMs < (authorityDays / 2) * dayMs;
  const lacksKeyId = former.getExtension(x509.SubjectKeyIdentifierExtension) === null;
  // An authority that the user has put into the folder is the user's to renew.
  if (!(isDue || lacksKeyId) || !subject.startsWith(authorityName)) return null;
  const keys = {
    publicKey: await webcrypto.subtle.importKey("spki", publicKey.rawData, algorithm, true, ["verify"]),
    privateKey: await webcrypto.subtle.importKey("pkcs8", derOf(authority.privateKey), algorithm, true, ["sign"]),
  };
  return { authority: await signAuthority(subject, keys, nowMs), formerEndMs };
}

async function signAuthority(name: string, keys: webcrypto.CryptoKeyPair, nowMs: number): Promise<PemPair> {
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name,
    keys,
    signingAlgorithm: algorithm,
    serialNumber: serialNumber(),
    notBefore: new Date(nowMs - dayMs),
    notAfter: new Date(nowMs + authorityDays * dayMs),
    extensions: [...authorityExtensions(1), await x509.SubjectKeyIdentifierExtension.create(keys.publicKey)],
  });
  return pemOf(certificate, keys);
}

/** `pathLength`: how many authorities may be between this one and a broker. */
const authorityExtensions = (pathLength: number): x509.Extension[] => [
  new x509.BasicConstraintsExtension(true, pathLength, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
];

/** Strict clients, such as Python's, require a key identifier in each authority, and that of the issuer in whatever it signs. */
async function keyIdOf(certificate: x509.X509Certificate): Promise<string> {
  const own = certificate.getExtension(x509.SubjectKeyIdentifierExtension);
  return (own ?? (await x509.SubjectKeyIdentifierExtension.create(certificate.publicKey))).keyId;
}

/**
 * Signs an authority's certificate with another authority. A broker that sends the result after its own certificate is
 * trusted by the clients of both. Returns null if `signer` is the user's own, or of a release that did not allow this.
 */
export async function crossCertificate(certificate: string, signer: PemPair): Promise<string | null> {
  const own = new x509.X509Certificate(certificate);
  const issuer = new x509.X509Certificate(signer.certificate);
  if (!issuer.subject.startsWith(`${authorityName} `)) return null;
  const signed = await x509.X509CertificateGenerator.create({
    subject: own.subject,
    publicKey: own.publicKey,
    issuer: issuer.subject,
    signingAlgorithm: algorithm,
    signingKey: await webcrypto.subtle.importKey("pkcs8", derOf(signer.privateKey), algorithm, false, ["sign"]),
    serialNumber: serialNumber(),
    notBefore: issuer.notBefore,
    notAfter: issuer.notAfter,
    extensions: [
      ...authorityExtensions(0),
      new x509.SubjectKeyIdentifierExtension(await keyIdOf(own)),
      new x509.AuthorityKeyIdentifierExtension(await keyIdOf(issuer)),
    ],
  });
  return `${signed.toString("pem")}\n`;
}

/** Creates the broker's certificate, signed by `authority`. `hosts`: the host names and IP addresses that the certificate is valid for. */
export async function createBrokerCertificate(
  authority: PemPair,
  hosts: readonly string[],
  nowMs: number,
): Promise<PemPair> {
  const keys = await newKeys();
  const issuer = new x509.X509Certificate(authority.certificate);
  const signingKey = await webcrypto.subtle.importKey("pkcs8", derOf(authority.privateKey), algorithm, false, ["sign"]);
  const names = hosts.map((host) => ({ type: /^[\d.]+$|:/.test(host) ? "ip" : "dns", value: host }) as const);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: "CN=Blumfeld broker",
    issuer: issuer.subject,
    signingAlgorithm: algorithm,
    signingKey,
    publicKey: keys.publicKey,
    serialNumber: serialNumber(),
    notBefore: new Date(nowMs - dayMs),
    notAfter: new Date(nowMs + brokerDays * dayMs),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.SubjectAlternativeNameExtension(names),
      new x509.AuthorityKeyIdentifierExtension(await keyIdOf(issuer)),
    ],
  });
  return pemOf(certificate, keys);
}

async function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return (await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"])) as webcrypto.CryptoKeyPair;
}

/**
 * Returns a certificate's serial number: sixteen random bytes. The first byte is never zero and has no sign bit, so the number is positive and always has the
 * same length.
 */
function serialNumber(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(16));
  bytes[0] = (bytes[0]! & 0x3f) | 0x40;
  return Buffer.from(bytes).toString("hex");
}

async function pemOf(certificate: x509.X509Certificate, keys: webcrypto.CryptoKeyPair): Promise<PemPair> {
  const key = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey)).toString("base64");
  const lines = key.match(/.{1,64}/g)!.join("\n");
  return {
    certificate: `${certificate.toString("pem")}\n`,
    privateKey: `-----BEGIN PRIVATE KEY-----\n${lines}\n-----END PRIVATE KEY-----\n`,
  };
}

function derOf(pem: string): Buffer {
  return Buffer.from(pem.replace(/-----[^-]+-----|\s/g, ""), "base64");
}
