// The doctor's check that the services respond. The work of one that hangs has no status that could say so.
import { withoutUrlSecrets } from "@blumfeld/core/base";
import { type Finding, problem, warning } from "@blumfeld/core/base/findings";
import { callHttp, HttpFailure, heldStateOf } from "@blumfeld/host/http";
import { failedStartOf } from "@blumfeld/operations/doctor/failed-start";
import { calledServices, type ServiceName } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import type { WorkerFlags } from "../connect/worker-flags.ts";

const answerMsMax = 10_000;

/** The services that no command calls, and whose address a user therefore cannot name. */
export const uncalledServices = [
  { name: "rest", title: "REST Proxy", urls: ["http://127.0.0.1:8082"] },
  // With TLS, the MQTT gateway has another port.
  { name: "mqtt", title: "MQTT gateway", urls: ["http://127.0.0.1:1883", "https://127.0.0.1:8883"] },
] as const;

export interface ProbedService {
  readonly title: string;
  readonly url: string;
  /** False if nothing has to listen at the address, as at a default one of a service that nobody expects. */
  readonly mustRun: boolean;
}

/** Null if the service itself responds, whatever it says. */
export async function silenceOf(io: CliIo, flags: WorkerFlags, service: ProbedService): Promise<Finding | null> {
  const { mustRun, title, url } = service;
  const first = url.split(",")[0]!.trim();
  const subject = `the ${title} at ${withoutUrlSecrets(first)}`;
  const address = `${(first.includes("://") ? first : `http://${first}`).replace(/\/+$/, "")}/live`;
  const failedStart = failedStartOf(await heldStateOf(address));
  if (failedStart !== null) return failedStart;
  try {
    await callHttp(address, { fetch: serviceFetch(io, flags, url), timeoutMs: answerMsMax });
    return null;
  } catch (error) {
    if (!(error instanceof HttpFailure)) throw error;
    if (error.kind === "timeout")
      return problem(
        "services",
        `${subject} has not responded within ${answerMsMax} ms`,
        "read its log, and restart it",
      );
    // A refused certificate, for example, says nothing about the service's health.
    if (error.code !== "ECONNREFUSED" || !mustRun) return null;
    return problem("services", `${subject} does not run`, "read its log and start it, or name its right address");
  }
}

/** Null if a service that has to run responds at one of its possible addresses. */
export async function silenceAtAll(
  io: CliIo,
  flags: WorkerFlags,
  { title, urls }: { readonly title: string; readonly urls: readonly string[] },
): Promise<Finding | null> {
  const failedStart = (await Promise.all(urls.map(heldStateOf))).map(failedStartOf).find((found) => found !== null);
  if (failedStart !== undefined) return failedStart;
  const silences = await Promise.all(urls.map((url) => silenceOf(io, flags, { title, url, mustRun: true })));
  return silences.includes(null) ? null : silences[0]!;
}

/** For a service that the brokers expect, and whose address is not known. */
export function absenceOf(name: ServiceName): Finding {
  const { flag, title, variable } = calledServices[name];
  const text = `the cluster's ${title} was not found, so its work is not checked`;
  return warning("services", text, `name its address with --${flag} or in $${variable}`);
}
