// The doctor's check of the certificates of services and their connectors.
import type { Finding } from "@blumfeld/core/base/findings";
import { serviceCertificates } from "@blumfeld/operations/doctor/certificates";
import { loginHeaders } from "@blumfeld/terminal/connection/same-cluster";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import { type WorkerFlags, workerLogin } from "../connect/worker-flags.ts";
import type { NoticeService } from "../notices/notice-services.ts";

type Service = Omit<NoticeService, "kind"> & Partial<Pick<NoticeService, "kind">>;

export async function certificatesOf(io: CliIo, flags: WorkerFlags, services: readonly Service[]): Promise<Finding[]> {
  const asking = services.map(({ kind, origin, url }) => {
    // Whoever may create a group can name any address there, so such an address does not get the worker's login.
    const headers = kind === "connector" && origin !== "found" ? loginHeaders(workerLogin(io, flags)) : {};
    return serviceCertificates(url, serviceFetch(io, flags, url), Date.now(), headers);
  });
  return (await Promise.all(asking)).flat();
}
