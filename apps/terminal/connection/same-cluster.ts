// Keeps a command that was given one cluster from using a service of another, by comparing the clusters' ids.
import { commaList, errorMessage, withoutUrlSecrets } from "@blumfeld/core/base";
import { basicAuthorization, callHttp, HttpFailure, type HttpFetch } from "@blumfeld/host/http";
import { CliFailure } from "../failure.ts";
import type { CliIo } from "../io.ts";
import {
  bootstrapDefault,
  type ConnectionFlags,
  chosenProfile,
  namedBootstrap,
  timeoutMsOf,
  withAdmin,
} from "./connection.ts";
import { calledServices, type ServiceAddress } from "./service-address.ts";

export interface ServiceAccess extends ServiceAddress {
  readonly fetch?: HttpFetch | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Whether several clusters may use this service, so that a user can have named another cluster's on purpose. */
  readonly isShareable?: boolean;
  /** How long the command's own requests wait, if --timeout does not decide that. */
  readonly timeoutMs?: number;
}

/** The service runs on another cluster, or nothing shows that it runs on the command's. */
export class ForeignService extends CliFailure {
  readonly isProven: boolean;

  constructor(message: string, nextStep: string, isProven: boolean) {
    super(message, nextStep);
    this.isProven = isProven;
  }
}

/** A user may be able to reach a service and not its brokers, and must not wait long for them at every command. */
const answerSecondsMax = 5;

/** `login` is `user:password`. */
export function loginHeaders(given: {
  login?: string | undefined;
  token?: string | undefined;
}): Record<string, string> {
  if (given.token) return { authorization: `Bearer ${given.token}` };
  return given.login ? { authorization: basicAuthorization(given.login) } : {};
}

/** Rejects with a ForeignService. A service that is not there passes, because its own client explains that better. */
export async function requireSameCluster(io: CliIo, flags: ConnectionFlags, service: ServiceAccess): Promise<void> {
  const bootstrap = isCompared(io, flags, service) && namedBootstrap(io, flags);
  if (!bootstrap) return;
  const profile = chosenProfile(io, flags)?.name;
  const { flag, title, variable } = calledServices[service.name];
  const subject = `the ${title} at ${withoutUrlSecrets(service.url)}`;
  const cluster = profile === undefined ? bootstrap : `the profile ${profile}`;
  const nextStep =
    profile === undefined
      ? `name that cluster's ${title} with an option or in $${variable}`
      : `name its ${title} with \`blum profile update ${profile} --${flag} URL\`, and give no other in an option or in $${variable}. ` +
        `Add --shared ${flag} if it runs on another cluster on purpose`;
  // Nobody has named such a service together with this cluster, so a doubt is enough to refuse it.
  const isAssumed = service.origin === "default" || (service.origin === "environment" && profile !== undefined);
  const doubt = (reason: unknown): undefined => {
    const message = `it is unknown whether ${subject} belongs to ${cluster}: ${errorMessage(reason)}`;
    if (isAssumed) throw new ForeignService(message, nextStep, false);
    io.error(`warning: ${message}\n`);
  };
  const bounded = isAssumed ? flags : { timeout: `${answerSecondsMax}`, ...flags };
  // This request may be the one that starts a dormant service.
  const theirs = await clusterIdOf(service, service.timeoutMs ?? timeoutMsOf(flags)).catch(doubt);
  const isUsual = bootstrap.replace(/^localhost:/, "127.0.0.1:") === bootstrapDefault;
  if (theirs === null && service.origin === "default" && profile !== undefined && !isUsual)
    doubt("it does not tell its cluster's id");
  if (!theirs) return;
  const ours = await withAdmin(io, bounded, async (admin) => (await admin.describeCluster()).clusterId).catch(doubt);
  if (!ours || ours === theirs) return;
  const message = `${subject} belongs to the cluster ${theirs}, but ${cluster} is the cluster ${ours}`;
  throw new ForeignService(message, nextStep, true);
}

function isCompared(io: CliIo, flags: ConnectionFlags, { isShareable, name, origin }: ServiceAccess): boolean {
  switch (origin) {
    case "default":
      return true;
    case "properties":
      return false;
    case "profile":
      return !chosenProfile(io, flags)!.shared?.includes(name);
    case "environment":
      return !isShareable || chosenProfile(io, flags) !== null;
    case "option":
      // An option overrides the selected profile, as --bootstrap does. Only another option can contradict it.
      return !isShareable && (flags.profile ?? flags.bootstrap) !== undefined;
  }
}

/** Connect's response has the first member, and those of the other services have the second. */
interface Identity {
  readonly kafka_cluster_id?: string;
  readonly scope?: { readonly clusters?: Readonly<Record<string, string>> };
}

/** Null if the service does not tell it, as Flink's gateway does not. Undefined if nothing listens at its addresses. */
export async function clusterIdOf(service: ServiceAccess, timeoutMs: number): Promise<string | null | undefined> {
  const path = service.name === "connect" ? "/" : "/v1/metadata/id";
  const addresses = commaList(service.url).map((text) => (text.includes("://") ? text : `http://${text}`));
  for (const address of addresses.filter((text) => /^https?:/i.test(text) && URL.canParse(text))) {
    const { origin, password, pathname, username } = new URL(address);
    const login = username && decodeURIComponent(`${username}:${password}`);
    const call = { fetch: service.fetch, headers: { ...loginHeaders({ login }), ...service.headers }, timeoutMs };
    try {
      const response = await callHttp(origin + pathname.replace(/\/+$/, "") + path, call);
      if (response.status >= 500) throw new Error(`it has responded with ${response.status}`);
      const identity = response.json() as Identity | null | undefined;
      return identity?.kafka_cluster_id || identity?.scope?.clusters?.["kafka-cluster"] || null;
    } catch (error) {
      if (!(error instanceof HttpFailure && error.kind === "connection")) throw error;
    }
  }
  return undefined;
}
