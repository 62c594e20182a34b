// Converts TLS material to the contexts that Node.js's sockets use. The contexts are made once for the same material, and kept as long as the material is in
// use.
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import tls from "node:tls";
import { assert, type TlsIdentity, type TlsMaterial, type TlsPeer } from "@blumfeld/core/base";

type Contexts = readonly { readonly certificate: X509Certificate | null; readonly context: tls.SecureContext }[];
const contextsOf = new WeakMap<TlsMaterial, Contexts>();

/**
 * Returns one TLS context for each identity (a certificate with its key), or a single context without a certificate if there are no identities. Throws
 * OpenSSL's error if a certificate, key or option is invalid.
 */
export function tlsContexts(material: TlsMaterial): Contexts {
  let contexts = contextsOf.get(material);
  if (contexts === undefined) {
    const identities: readonly (TlsIdentity | null)[] = material.identities.length === 0 ? [null] : material.identities;
    contexts = identities.map((identity) => ({
      certificate: identity === null ? null : new X509Certificate(identity.certificateChain),
      context: tls.createSecureContext(contextOptions(material, identity)),
    }));
    contextsOf.set(material, contexts);
  }
  return contexts;
}

export function contextOptions(material: TlsMaterial, identity: TlsIdentity | null): tls.SecureContextOptions {
  return {
    ...(identity === null ? {} : { cert: identity.certificateChain, key: identity.privateKey }),
    // Like Java, trusts every certificate in the truststore, even an intermediate authority or the peer's own certificate.
    ...(material.trusted === null ? {} : { ca: [...material.trusted], allowPartialTrustChain: true }),
    ciphers: material.ciphers ?? ciphersDefault(),
    minVersion: material.versionMin,
    maxVersion: material.versionMax,
  };
}

/**
 * The cipher suites of Node.js (`--tls-cipher-list`), with AES-128 first among those of TLS 1.3, as it is among those
 * of TLS 1.2. It needs 10 rounds where AES-256 needs 14.
 */
function ciphersDefault(): string {
  const preferred = "TLS_AES_128_GCM_SHA256";
  const names = tls.DEFAULT_CIPHERS.split(":");
  return [...names.filter((name) => name === preferred), ...names.filter((name) => name !== preferred)].join(":");
}

/** For a server: the identity whose certificate has the requested name, otherwise the first. */
export function contextFor(material: TlsMaterial, serverName: string): tls.SecureContext {
  const contexts = tlsContexts(material);
  const [first] = contexts;
  assert(first !== undefined, "TLS material makes at least one context");
  return (contexts.find(({ certificate }) => certificate?.checkHost(serverName) !== undefined) ?? first).context;
}

/** For a client: the trusted authorities, and the name that the server's certificate must have. */
export function dialOptions(host: string, material: TlsMaterial): tls.ConnectionOptions {
  return {
    secureContext: tlsContexts(material)[0]!.context,
    // An IP address is not a valid server name (RFC 6066), but the certificate is still checked against it.
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ...(material.isHostChecked ? {} : { checkServerIdentity: () => undefined }),
    ...(material.isPeerUnverified === true ? { rejectUnauthorized: false } : {}),
  };
}

export function peerOf(socket: tls.TLSSocket): TlsPeer {
  const certificate = socket.authorized ? (socket.getPeerX509Certificate()?.raw ?? null) : null;
  return { version: socket.getProtocol() ?? "", cipher: socket.getCipher().standardName, certificate };
}
