// The doctor's checks of lasting work: that its services respond, its notices and failures, and that it is current.

import type { Admin } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import type { FreshnessState, Step } from "@blumfeld/core/freshness";
import { isDormant } from "@blumfeld/host/http";
import { systemClock } from "@blumfeld/host/process";
import { freshnessFindings, type Output } from "@blumfeld/operations/freshness/freshness-findings";
import { isSameStep, type StepName } from "@blumfeld/operations/freshness/freshness-words";
import { pipelinesOf, type SilentService, stepsAt } from "@blumfeld/operations/freshness/service-steps";
import { bootstrapDefault, bootstrapOf } from "@blumfeld/terminal/connection/connection";
import { loginHeaders } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, type ServiceName, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import { workerLogin } from "../connect/worker-flags.ts";
import { expectedServices } from "../freshness/expected-services.ts";
import { noticeFindings, servicesIn } from "../notices/notice-findings.ts";
import {
  type Holder,
  type NoticeFlags,
  type NoticeService,
  serviceOfHolder,
  servicesOf,
  survey,
} from "../notices/notice-services.ts";
import { rehearsalFinding, standbyFinding } from "./role-findings.ts";
import { certificatesOf } from "./service-certificates.ts";
import { absenceOf, silenceAtAll, silenceOf, uncalledServices } from "./service-findings.ts";

export interface WorkReport {
  readonly findings: readonly Finding[];
  readonly outputs: readonly Output[];
}

const titleOf = ({ kind }: NoticeService): string => calledServices[serviceOfHolder[kind]].title;

export async function checkWork(io: CliIo, flags: NoticeFlags, admin: Admin): Promise<WorkReport> {
  const { role } = await admin.describeCluster();
  if (role === "standby") return { findings: [await standbyFinding(admin)], outputs: [] };
  const findings: Finding[] = role === "rehearsal" ? [rehearsalFinding] : [];
  const found = await servicesIn(admin).catch((error: Error) => {
    findings.push(
      warning("notices", `the services were not looked for: ${error.message}`, "name them with --worker and --ksql"),
    );
    return [];
  });
  const bootstrap = bootstrapOf(io, flags).replace(/^localhost:/, "127.0.0.1:");
  // What listens on this machine's usual ports belongs to the cluster on this machine's usual port.
  const isUsual = bootstrap === bootstrapDefault;
  const services = chosenServices(servicesOf(io, flags), found, isUsual);
  const withoutWork = [serviceAddress(io, flags, "registry"), serviceAddress(io, flags, "catalog")].filter(
    ({ origin }) => isUsual || origin !== "default",
  );
  // The checks of the cluster report a broker that cannot be asked.
  const expected = await expectedServices(admin).catch(() => new Set<string>());
  const uncalled = uncalledServices.filter(({ name }) => isUsual && expected.has(name));
  const dormant = await dormantAmong([
    ...services.filter(({ origin }) => origin !== "found").map((one) => ({ title: titleOf(one), url: one.url })),
    ...withoutWork.map(({ name, url }) => ({ title: calledServices[name].title, url })),
    ...uncalled.flatMap(({ title, urls }) => urls.map((url) => ({ title, url }))),
  ]);
  if (dormant.size > 0)
    findings.push(
      ok("services", `without work, and dormant until the first request: ${[...dormant.values()].join(", ")}`),
    );
  const probe = (name: ServiceName, { origin, url }: Pick<NoticeService, "origin" | "url">) => {
    if (dormant.has(url)) return null;
    // The cluster may name a host that only its own machines reach, and then a timeout proves nothing.
    if (origin === "found" && !(URL.canParse(url) && bootstrap.startsWith(`${new URL(url).hostname}:`))) return null;
    const mustRun = expected.has(name) || (origin !== "default" && origin !== "found");
    return silenceOf(io, flags, { title: calledServices[name].title, url, mustRun });
  };
  const silences = await Promise.all([
    ...services.map((service) => probe(serviceOfHolder[service.kind], service)),
    ...withoutWork.map((service) => probe(service.name, service)),
    ...uncalled
      .filter(({ urls }) => !urls.some((url) => dormant.has(url)))
      .map((service) => silenceAtAll(io, flags, service)),
  ]);
  findings.push(...silences.filter((finding) => finding !== null));
  const responding = [...services, ...withoutWork].filter(({ url }, at) => silences[at] === null && !dormant.has(url));
  findings.push(...(await certificatesOf(io, flags, responding)));
  const surveyed = await survey(
    io,
    flags,
    services.filter((service) => responding.includes(service)),
  );
  const silent: SilentService[] = [
    ...services.flatMap((service, at) =>
      silences[at] ? { title: titleOf(service), error: "it does not respond" } : [],
    ),
    ...surveyed.failures.map(({ message, service }) => ({ title: titleOf(service), error: message })),
  ];
  const heard = new Set([...dormant.values(), ...surveyed.answered.map(titleOf), ...silent.map(({ title }) => title)]);
  for (const name of Object.values(serviceOfHolder)) {
    const { title } = calledServices[name];
    if (!expected.has(name) || heard.has(title)) continue;
    findings.push(absenceOf(name));
    silent.push({ title, error: "it was not found" });
  }
  for (const name of ["registry", "catalog"] as const)
    if (expected.has(name) && !withoutWork.some((service) => service.name === name)) findings.push(absenceOf(name));
  const asking = surveyed.answered.map((service) =>
    stepsOf(io, flags, service).catch((error: unknown): Step[] => {
      const text = `the ${titleOf(service)} does not say up to when its outputs are complete: ${errorMessage(error)}`;
      findings.push(warning("freshness", text, "read its log"));
      silent.push({ title: titleOf(service), error });
      return [];
    }),
  );
  const steps = (await Promise.all(asking)).flat();
  const pipelines = pipelinesOf(steps, silent, systemClock.wallMs());
  const outputs = steps.map((step) => ({
    kind: step.kind,
    name: step.name,
    title: step.title,
    freshness: pipelines.of(step),
  }));
  findings.push(...noticeFindings(surveyed), ...freshnessFindings(outputs, reportedAmong(surveyed.holders)));
  findings.push(...(await Promise.all(surveyed.holders.map((holder) => holder.checkKeptLog?.() ?? []))).flat());
  return { findings, outputs };
}

/** The titles of the dormant services, by their addresses. Any further question would start them. */
async function dormantAmong(services: readonly { title: string; url: string }[]): Promise<Map<string, string>> {
  const states = await Promise.all(services.map(({ url }) => isDormant(url)));
  return new Map(services.filter((_, at) => states[at]).map(({ title, url }) => [url, title]));
}

/** One that the user has named comes before one that the cluster names, and that one before a default address. */
function chosenServices(given: readonly NoticeService[], found: readonly NoticeService[], isUsual: boolean) {
  const isIn = (services: readonly NoticeService[], { kind }: NoticeService) =>
    services.some((one) => one.kind === kind);
  const named = given.filter(({ origin }) => origin !== "default");
  const known = [...named, ...found.filter((service) => !isIn(named, service))];
  return isUsual ? [...known, ...given.filter((service) => !isIn(known, service))] : known;
}

function stepsOf(io: CliIo, flags: NoticeFlags, { kind, origin, url }: NoticeService): Promise<Step[]> {
  // Whoever may create a group can name any address there, so such an address does not get the worker's login.
  const headers = kind === "connector" && origin !== "found" ? loginHeaders(workerLogin(io, flags)) : {};
  return stepsAt({ url, headers, fetch: serviceFetch(io, flags, url) }, systemClock);
}

const reportedAmong =
  (holders: readonly Holder[]) =>
  (step: StepName, state: FreshnessState): boolean => {
    const holder = holders.find((one) => isSameStep(one, step));
    if (holder === undefined) return false;
    return state === "incomplete" ? holder.notices.some(({ kind }) => kind === "missing") : holder.hasFailed;
  };
