// Asks a service, and the others of its cluster, for their steps. A pipeline can pass through all of them.

import { errorMessage } from "@blumfeld/core/base";
import type { Pipelines, Step } from "@blumfeld/core/freshness";
import { isDormant } from "@blumfeld/host/http";
import { systemClock } from "@blumfeld/host/process";
import {
  pipelinesOf,
  type SilentService,
  type StepService,
  stepsAt,
  stepsMsMax,
} from "@blumfeld/operations/freshness/service-steps";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { clusterIdOf, loginHeaders, type ServiceAccess } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { type WorkerFlags, workerLogin } from "../connect/worker-flags.ts";
import { expectedServices } from "./expected-services.ts";

const stepServices = ["connect", "sql", "ksql"] as const;
type StepServiceName = (typeof stepServices)[number];

/** `given` replaces the address and the login of the command's own service. */
export async function surveyPipelines(
  io: CliIo,
  flags: WorkerFlags,
  name: StepServiceName,
  given: Partial<StepService> = {},
): Promise<Pipelines> {
  const own = { ...accessTo(io, flags, name, given.url), ...given };
  const steps = await stepsAt(own, systemClock).catch((error: unknown): Step[] => {
    io.error(`warning: it is unknown up to when the outputs are complete: ${plainText(errorMessage(error))}\n`);
    return [];
  });
  const silent: SilentService[] = [];
  const hasInputs = steps.some(({ reads }) => reads.length > 0);
  const isUsual = own.url.replace("//localhost:", "//127.0.0.1:").startsWith(calledServices[name].usual);
  const others = stepServices
    .filter((other) => hasInputs && other !== name)
    .map((other) => accessTo(io, flags, other))
    .filter(({ origin }) => origin !== "default" || isUsual);
  let expected: Promise<ReadonlySet<string>> | undefined;
  const isExpected = async (other: ServiceAccess): Promise<boolean> => {
    // These commands need no broker, so one that cannot be asked expects nothing.
    expected ??= withAdmin(io, { ...flags, timeout: "2" }, expectedServices).catch(() => new Set<string>());
    return (await expected).has(other.name);
  };
  const asking = others.map((other) =>
    stepsBeside(own, other, isExpected).catch((error: unknown): Step[] => {
      silent.push({ title: calledServices[other.name].title, error });
      return [];
    }),
  );
  const all = [steps, ...(await Promise.all(asking))].flat();
  return pipelinesOf(all, silent, systemClock.wallMs());
}

export function accessTo(io: CliIo, flags: WorkerFlags, name: StepServiceName, url?: string): ServiceAccess {
  const isWorker = name === "connect";
  const address = serviceAddress(io, flags, name, url ?? (isWorker ? flags.worker : undefined));
  const headers = isWorker ? loginHeaders(workerLogin(io, flags)) : {};
  return { ...address, headers, fetch: serviceFetch(io, flags, address.url) };
}

/** Another cluster may have topics of the same names, so its services do not count. */
async function stepsBeside(
  own: ServiceAccess,
  other: ServiceAccess,
  isExpected: (other: ServiceAccess) => Promise<boolean>,
): Promise<Step[]> {
  if (await isDormant(other.url)) return [];
  const theirs = await clusterIdOf(other, stepsMsMax);
  if (!theirs && other.origin === "default" && !(await isExpected(other))) return [];
  if (theirs && theirs !== (await clusterIdOf(own, stepsMsMax))) return [];
  return stepsAt(other, systemClock);
}
