// Checks when certificates expire: those of the doctor's own connections, and those that metrics pages name.
import { X509Certificate } from "node:crypto";
import { Admin, type ClientOptions } from "@blumfeld/client";
import { type Network, withoutUrlSecrets } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { ApiKey } from "@blumfeld/core/protocol";
import { callHttp, type HttpFailure, type HttpFetch } from "@blumfeld/host/http";
import {
  type CertificateExpiry,
  certificateWarningMs,
  expiriesOf,
  expiryOf,
  expiryText,
  renewalStep,
} from "@blumfeld/host/security";
import { TcpNetwork } from "@blumfeld/host/transport";

const check = "certificates";
const responseMsMax = 5000;
const problemMs = 7 * 86_400_000;

function findingsOf(user: string, expiry: CertificateExpiry, nowMs: number): Finding[] {
  const leftMs = expiry.expiresMs - nowMs;
  if (leftMs >= certificateWarningMs) return [];
  return [(leftMs < problemMs ? problem : warning)(check, expiryText(user, expiry, nowMs), renewalStep)];
}

/** Kafka's protocol does not report certificates, but the other checks shake hands with every broker anyway. */
export class SeenCertificates {
  readonly #seen = new Map<string, { readonly user: string; readonly expiry: CertificateExpiry }>();

  /** Returns a network that notes the certificates of its connections. */
  observe(network: Network): Network {
    return {
      listen: (options, accept) => network.listen(options, accept),
      connect: async (options, handlerOf) => {
        const connection = await network.connect(options, handlerOf);
        if (options.tls === undefined) return connection;
        const bytes = connection.tls?.certificate;
        const peers = bytes == null ? [] : [new X509Certificate(bytes)];
        for (const peer of peers) this.#note(`${options.host}:${options.port}`, expiryOf(peer));
        for (const expiry of expiriesOf(options.tls, peers)) this.#note("this client", expiry);
        return connection;
      },
    };
  }

  findings(nowMs: number): Finding[] {
    const seen = [...this.#seen.values()].sort((left, right) => left.expiry.expiresMs - right.expiry.expiresMs);
    const [first] = seen;
    if (first === undefined) return [];
    const found = seen.flatMap(({ expiry, user }) => findingsOf(user, expiry, nowMs));
    return found.length > 0 ? found : [ok(check, expiryText(first.user, first.expiry, nowMs))];
  }

  #note(user: string, expiry: CertificateExpiry): void {
    this.#seen.set(`${user} ${expiry.subject}`, { user, expiry });
  }
}

/** A metrics page also has the listeners that the doctor does not connect to. */
export function certificateFindingsIn(address: string, page: string, nowMs: number): Finding[] {
  const series = page.matchAll(/^blumfeld_certificate_expiry_timestamp_seconds\{(.*)\} (\S+)$/gm);
  return [...series].flatMap(([, labelText, seconds]) => {
    const pairs = labelText!.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g);
    const labels = new Map(Array.from(pairs, ([, name, value]) => [name, value]));
    const expiry = { subject: labels.get("subject")!, expiresMs: Number(seconds) * 1000 };
    return findingsOf(`${labels.get("used_by")} (${address})`, expiry, nowMs);
  });
}

/** The certificates that a service has on its metrics page: those of its listeners, clients and connectors. */
export async function serviceCertificates(
  url: string,
  fetch: HttpFetch,
  nowMs: number,
  headers: Readonly<Record<string, string>> = {},
): Promise<Finding[]> {
  const first = url.split(",")[0]!.trim().replace(/\/+$/, "");
  const base = first.includes("://") ? first : `http://${first}`;
  const address = withoutUrlSecrets(base);
  try {
    const page = await callHttp(`${base}/metrics`, { fetch, headers, timeoutMs: responseMsMax });
    return certificateFindingsIn(address, page.text(), nowMs);
  } catch (error) {
    // Other checks report a service that does not respond or refuses the user.
    if ((error as HttpFailure).code !== "CERT_HAS_EXPIRED") return [];
    return [problem(check, `the certificate of ${address}, or its authority, has expired`, renewalStep)];
  }
}

/** Shakes hands with each broker anew, because an old connection does not show a renewed certificate. */
export async function brokerCertificates(options: ClientOptions, nowMs: number): Promise<Finding[]> {
  if (!options.tls) return [];
  const seen = new SeenCertificates();
  const network = seen.observe(options.ports?.network ?? new TcpNetwork());
  await using admin = new Admin({ ...options, ports: { ...options.ports, network } });
  const briefly = { timeoutMs: responseMsMax };
  try {
    const { nodes } = await admin.describeCluster(briefly);
    // Another check reports a broker that is down.
    await Promise.allSettled(
      nodes.map(({ nodeId }) => admin.request({ nodeId }, ApiKey.Metadata, { topics: [] }, briefly)),
    );
    return seen.findings(nowMs);
  } catch (error) {
    return [
      warning(check, `a new connection to the cluster fails: ${(error as Error).message}`, "`blum doctor` shows more"),
    ];
  }
}
