// The other servers of the service. All are members of one Kafka group, whose assignment is the list of their addresses.
import { ClassicGroupMember } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { callHttp, type HttpResponse } from "@blumfeld/host/http";
import { authorizationOf, HttpError, removePredecessors, type User } from "@blumfeld/service";
import { applicationIdOf, serversGroupOf } from "../base/names.ts";
import type { ServerParts } from "../queries/parts.ts";

export const peerPath = "/blumfeld/v1";
export type PeerRoute = "facts" | "rows" | "close-push" | "freshness";

const rejoinMs = 5000;

export const hostOf = (url: string): string => url.replace(/^\w+:\/\//, "");

export class Peers {
  readonly url: string;
  /** The addresses of the other servers. */
  others: readonly string[] = [];
  readonly #parts: ServerParts;
  readonly #stop = new AbortController();
  #member: ClassicGroupMember | null = null;
  #running: Promise<void> | null = null;

  constructor(parts: ServerParts) {
    const { remoteUrls, settings } = parts.context;
    this.#parts = parts;
    const listener = remoteUrls.find((url) => url.startsWith("https:")) ?? remoteUrls[0]!;
    this.url = (settings.get("ksql.advertised.listener") || listener).replace(/\/$/, "");
  }

  /** Joins in the background: a first rebalance takes seconds, and a server alone needs no group. */
  start(): void {
    this.#running = this.#run();
  }

  /** For a headless server: joins only when another server turns out to run one of these queries too. */
  startWhenNeeded(queryIds: readonly string[]): void {
    this.#running = this.#untilShared(queryIds).then(() => this.#run());
  }

  /** Declares a route that the other servers call. */
  declare(route: PeerRoute, handle: (user: User, body: Readonly<Record<string, unknown>>) => Promise<object>): void {
    const { context, serviceId } = this.#parts;
    context.http.route("POST", `${peerPath}/${route}`, { isChange: false }, ({ body, user }) => {
      const given = (body ?? {}) as Readonly<Record<string, unknown>>;
      if (given.serviceId === serviceId) return handle(user, given);
      throw new HttpError(400, "Only the servers of this service use this route.", { code: 40005 });
    });
  }

  /** Calls another server as the user. Rejects with its HttpError, or with an HttpFailure if it does not respond. */
  async call<Result>(url: string, route: PeerRoute, user: User, body: object, signal?: AbortSignal): Promise<Result> {
    const authorization = user.name === null ? null : await authorizationOf(user);
    if (authorization !== null && this.url.startsWith("https:") && !url.startsWith("https:"))
      throw new HttpError(503, `The server ${url} has no TLS, so it gets no login. Give all servers https listeners.`);
    const response: HttpResponse = await callHttp(`${url}${peerPath}/${route}`, {
      fetch: this.#parts.context.peerFetch,
      method: "POST",
      headers: { "content-type": "application/json", ...(authorization !== null && { authorization }) },
      body: JSON.stringify({ ...body, serviceId: this.#parts.serviceId }),
      timeoutMs: this.#parts.context.settings.get("ksql.query.pull.forwarding.timeout.ms"),
      signal,
    });
    const json = response.json() as { readonly message?: string; readonly error_code?: number } | undefined;
    if (response.ok && json !== undefined) return json as Result;
    throw new HttpError(response.status, `The server ${hostOf(url)} says: ${json?.message ?? response.status}`, {
      code: json?.error_code,
    });
  }

  /** Asks all other servers. The result of one that does not respond is null. */
  askAll<Result>(route: PeerRoute, user: User, body: object): Promise<(readonly [url: string, Result | null])[]> {
    const ask = (url: string) =>
      this.call<Result>(url, route, user, body).catch((err: unknown) => {
        this.#parts.context.logger.debug({ err, url }, "another server does not respond");
        return null;
      });
    return Promise.all(this.others.map(async (url) => [url, await ask(url)] as const));
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#member?.close(), this.#running]);
  }

  async #untilShared(queryIds: readonly string[]): Promise<void> {
    const { context, serviceId } = this.#parts;
    const { signal } = this.#stop;
    const groupIds = queryIds.map((id) => applicationIdOf(serviceId, id));
    while (!signal.aborted) {
      try {
        const groups = await context.admin.describeGroups(groupIds, { signal });
        if (groups.some(({ members }) => members.length > 1)) return;
      } catch (err) {
        context.logger.debug({ err }, "whether other servers run the queries is not known at the moment");
      }
      await sleep(context.timers, rejoinMs, signal);
    }
  }

  /** Keeps this server in the group of the servers: it joins again, after a delay, whenever its membership ends. */
  async #run(): Promise<void> {
    const { logger, timers } = this.#parts.context;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const err = await this.#joinUntilError().catch((error: unknown) => error);
      await this.#member?.close();
      if (!signal.aborted) logger.warn({ err }, "this server cannot join the group of the servers, and tries again");
      await sleep(timers, rejoinMs, signal);
    }
  }

  /** Joins the group, and updates `others` at each rebalance. Resolves with the error that ends the membership. */
  async #joinUntilError(): Promise<unknown> {
    const { clientId, context, serviceId } = this.#parts;
    const groupId = serversGroupOf(serviceId);
    const { signal } = this.#stop;
    await removePredecessors(context.admin, groupId, (id) => id === clientId);
    signal.throwIfAborted();
    const timing = { sessionTimeoutMs: 10_000, heartbeatIntervalMs: 1000 };
    const member = new ClassicGroupMember({
      ...context.cluster,
      ...timing,
      clientId,
      groupId,
      protocolType: "blumfeld-ksql",
    });
    this.#member = member;
    return new Promise((onError) => {
      signal.addEventListener("abort", onError, { once: true });
      const started = member.start({
        // Each member sends its address as its metadata, and the leader assigns the list of all addresses to everyone.
        protocols: () => [{ name: "v1", metadata: Buffer.from(this.url) }],
        assign: ({ members }) => {
          const urls = Buffer.from(JSON.stringify(members.map(({ metadata }) => metadata.toString())));
          return new Map(members.map(({ memberId }) => [memberId, urls]));
        },
        onAssigned: ({ assignment }) => {
          this.others = [...new Set(JSON.parse(assignment.toString()) as string[])].filter((url) => url !== this.url);
        },
        onError,
      });
      started.catch(onError);
    });
  }
}
