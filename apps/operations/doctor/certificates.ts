// Checks when certificates expire: those of the doctor's own connections, and those that metrics pages name.
import { X509Certificate } from "node:crypto";
import type { Network } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import {
  type CertificateExpiry,
  certificateWarningMs,
  expiriesOf,
  expiryOf,
  expiryText,
  renewalStep,
} from "@blumfeld/host/security";

const check = "certificates";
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
