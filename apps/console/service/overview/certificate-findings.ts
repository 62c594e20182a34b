// The certificates of the brokers and of the services around them that expire soon.
import type { Finding } from "@blumfeld/core/base/findings";
import { brokerCertificates, serviceCertificates } from "@blumfeld/operations/doctor/certificates";
import { Cached } from "../base/cached.ts";
import type { Neighbours } from "../requests/neighbours.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

/** A check takes a login at every broker, and its findings come weeks ahead. */
const ageMsMax = 300_000;

const known = new WeakMap<ClusterView, Cached<Finding[]>>();

export async function certificateFindings(
  view: ClusterView,
  { targets }: Neighbours,
  waitMs: number,
): Promise<Finding[]> {
  const read = async (): Promise<Finding[]> => {
    const nowMs = view.parts.clock.wallMs();
    const ofServices = Object.values(targets).map(async (target) =>
      target === null || (await target.isDormant?.()) ? [] : serviceCertificates(target.url, target.fetch, nowMs),
    );
    return (await Promise.all([brokerCertificates(view.parts.options, nowMs), ...ofServices])).flat();
  };
  const cached = known.get(view) ?? new Cached(view.parts, read);
  known.set(view, cached);
  return (await cached.part(ageMsMax, waitMs)).value ?? [];
}
