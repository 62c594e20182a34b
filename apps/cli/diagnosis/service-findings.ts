// The doctor's check that the services respond. The work of one that hangs has no status that could say so.
import { withoutUrlSecrets } from "@blumfeld/core/base";
import { type Finding, problem, warning } from "@blumfeld/core/base/findings";
import { callHttp, HttpFailure } from "@blumfeld/host/http";
import { calledServices, type ServiceAddress, type ServiceName } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import type { WorkerFlags } from "../connect/worker-flags.ts";

const answerMsMax = 10_000;

/** Null if the service responds, whatever it says. Nothing has to listen at a default address. */
export async function silenceOf(io: CliIo, flags: WorkerFlags, service: ServiceAddress): Promise<Finding | null> {
  const { name, origin, url } = service;
  const first = url.split(",")[0]!.trim();
  const subject = `the ${calledServices[name].title} at ${withoutUrlSecrets(first)}`;
  const address = `${(first.includes("://") ? first : `http://${first}`).replace(/\/+$/, "")}/live`;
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
    if (error.code !== "ECONNREFUSED" || origin === "default") return null;
    return problem("services", `${subject} does not run`, `start it, or correct its address in the ${origin}`);
  }
}

/** For a service that the brokers expect. `triedUrl` is its default address, if that belongs to this cluster. */
export function absenceOf(name: ServiceName, triedUrl: string | undefined): Finding {
  const { flag, title, variable } = calledServices[name];
  const naming = `name its address with --${flag} or in $${variable}`;
  if (triedUrl === undefined)
    return warning("services", `the cluster's ${title} was not found, so its work is not checked`, naming);
  return problem(
    "services",
    `the cluster's ${title} does not respond at ${triedUrl}`,
    `read the log of \`blum start\`, or ${naming}`,
  );
}
