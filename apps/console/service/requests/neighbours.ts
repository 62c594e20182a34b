// Clients for the services around the cluster: Schema Registry, Connect and others. Their addresses come only from the settings, never from the page.
import { ConnectClient } from "@blumfeld/connect/client";
import type { Settings } from "@blumfeld/core/model/settings";
import { basicAuthorization, type HeldState, type HttpFetch, heldStateOf, plainFetch } from "@blumfeld/host/http";
import { fetchWith, RegistryClient, registryFromProperties } from "@blumfeld/registry/client";
import { isBesideBroker, type ServiceContext, ServiceRefused } from "@blumfeld/service";
import { Schemas } from "../decoding/schemas.ts";
import {
  Neighbour,
  type NeighbourName,
  type NeighbourOptions,
  type NeighbourParts,
  type Person,
} from "./neighbour-fetch.ts";
import { hasCertificate } from "./people.ts";
import type { ConsoleSettings } from "./settings.ts";

export interface Neighbours {
  readonly registry: RegistryClient | null;
  readonly schemas: Schemas | null;
  readonly connect: ConnectClient | null;
  /** The services to which the page's requests can be passed on. */
  readonly targets: Readonly<Record<NeighbourName, Target | null>>;
}

export interface Target {
  /** The address, without a login. */
  readonly url: string;
  /** Sends a request with the rights of the user. */
  readonly fetch: HttpFetch;
  /** Whether the service has no work and no process yet. A survey leaves it out then, because a request would start it. */
  readonly isDormant?: (() => Promise<boolean>) | undefined;
  /** What `blum start` says in place of the service. Asking does not start it. */
  readonly heldState?: (() => Promise<HeldState>) | undefined;
}

/** The settings may have this value in place of a login for another service. It stands for the login of the user who asks. */
const inherited = "SASL_INHERIT";
/** How long a request to the Schema Registry may take, so that a registry that does not answer cannot hold up a page. */
const registryMsMax = 3_000;

/**
 * Returns the function that makes a user's clients; null stands for everybody in a console without logins. Throws a
 * ServiceRefused if a setting is wrong.
 */
export function neighboursFrom(
  settings: Settings<ConsoleSettings>,
  parts: NeighbourParts & Pick<ServiceContext, "cluster">,
  isLoginNeeded: boolean,
): (person: Person | null) => Neighbours {
  const other = (name: Exclude<NeighbourName, "registry">): NeighbourOptions => {
    const login = settings.get(`blumfeld.${name}.login`) ?? null;
    const { fixed, urls } = addressesIn((settings.get(`blumfeld.${name}.url`) ?? "").replace(/^mqtt/, "http"));
    const isInherited = login === inherited;
    const own = login === null ? fixed : isInherited ? null : basicAuthorization(login);
    return {
      name,
      urls,
      fixed: own,
      isInherited,
      hasCertificate: false,
      fetch: plainFetch,
    };
  };
  const all = [
    registryOptions(settings, isLoginNeeded),
    ...(["catalog", "connect", "sql", "ksql", "rest", "mqtt"] as const).map(other),
  ];
  const known = new Map(
    all
      .filter(({ urls }) => urls.length > 0)
      .map((one) => [one.name, { ...one, neighbour: new Neighbour(one, parts) }]),
  );
  // A service that has started never becomes dormant again.
  const started = new Set<string>();
  const stateOf = async (url: string): Promise<HeldState> => {
    if (!isBesideBroker(parts.cluster) || started.has(url)) return { kind: "released" };
    const state = await heldStateOf(url);
    if (state.kind === "released") started.add(url);
    return state;
  };
  return (person) => {
    const target = (name: NeighbourName): Target | null => {
      const found = known.get(name);
      if (found === undefined) return null;
      const url = found.urls[0]!;
      return {
        url,
        fetch: found.neighbour.fetchFor(person),
        isDormant: async () => (await stateOf(url)).kind === "dormant",
        heldState: () => stateOf(url),
      };
    };
    const registryClient = (isDecoding: boolean): RegistryClient | null => {
      const found = known.get("registry");
      if (found === undefined) return null;
      const send = found.neighbour.fetchFor(person, isDecoding) as typeof fetch;
      return new RegistryClient({ url: found.urls.join(), fetch: send, timeoutMs: registryMsMax, retryCount: 0 });
    };
    const connect = target("connect");
    const decoding = registryClient(true);
    return {
      registry: registryClient(false),
      schemas: decoding === null ? null : new Schemas(decoding, () => parts.clock.monotonicMs()),
      connect: connect === null ? null : new ConnectClient(connect),
      targets: {
        registry: target("registry"),
        catalog: target("catalog"),
        connect,
        sql: target("sql"),
        ksql: target("ksql"),
        rest: target("rest"),
        mqtt: target("mqtt"),
      },
    };
  };
}

function registryOptions(settings: Settings<ConsoleSettings>, isLoginNeeded: boolean): NeighbourOptions {
  const { fixed, urls } = addressesIn(settings.get("schema.registry.url") ?? "");
  const texts = new Map([...settings.unknown].filter(([name]) => /^(schema\.registry|sasl)\./.test(name)));
  const source = "schema.registry.basic.auth.credentials.source";
  const isInherited = isLoginNeeded && texts.get(source)?.toUpperCase() === inherited;
  if (isInherited) texts.delete(source);
  try {
    const { login, tls, token } = urls.length === 0 ? {} : registryFromProperties(texts);
    if (urls.length > 0) new RegistryClient({ url: urls.join() });
    const given =
      token !== undefined ? `Bearer ${token}` : login && basicAuthorization(`${login.user}:${login.password}`);
    return {
      name: "registry",
      urls,
      fixed: isInherited ? null : (given ?? fixed),
      isInherited,
      hasCertificate: hasCertificate(tls),
      fetch: fetchWith(tls),
    };
  } catch (error) {
    const problem = `a setting schema.registry.… is wrong: ${(error as Error).message}`;
    throw new ServiceRefused(problem, "correct or remove it", error);
  }
}

/** The addresses in a setting, and the login that one of them has before its host. */
function addressesIn(text: string): Pick<NeighbourOptions, "urls" | "fixed"> {
  let fixed: string | null = null;
  const urls = text.split(",").flatMap((part) => {
    const written = part.trim();
    const whole = written.includes("://") ? written : `http://${written}`;
    if (written === "" || !/^https?:/.test(whole) || !URL.canParse(whole)) return written || [];
    const url = new URL(whole);
    if (url.username !== "") fixed ??= basicAuthorization(decodeURIComponent(`${url.username}:${url.password}`));
    return `${url.origin}${url.pathname}`.replace(/\/+$/, "");
  });
  return { urls, fixed };
}
