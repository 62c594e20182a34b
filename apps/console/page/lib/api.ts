// Requests to the console's service. Every failure becomes a `RequestFailed` with a sentence for the user.
import {
  type BrokenLine,
  type Failure,
  type GetRoutes,
  type LineRoutes,
  type PostRoutes,
  requestHeaders,
  type Session,
} from "../../contract/index.ts";
import { createStore } from "./store.ts";

export class RequestFailed extends Error {
  readonly failure: Failure;
  /** The whole JSON body of the service's answer. */
  readonly body: unknown;

  constructor(failure: Failure, body: unknown = null) {
    super(failure.message);
    this.failure = failure;
    this.body = body;
  }
}

/** Since when the console's own service does not answer; null while it does. */
export const serviceAwaySince = createStore<number | null>(null);
/**
 * Counts the requests that were refused because no broker answers. When this number grows, the page immediately asks the service how long the cluster has been
 * away, unless the page knows it already.
 */
export const clusterRefusals = createStore(0);
/** True when a request was refused because the session has ended. What the user has typed on the page stays. */
export const isLoginNeeded = createStore(false);
/** By how many milliseconds the service's clock is ahead of the browser's. */
let clockAhead = 0;

export function noteClock(session: Session): void {
  clockAhead = session.nowMs - Date.now();
}

/** The time by the service's clock. Ages are computed from it, so that they do not depend on the browser's clock. */
export const serviceNow = (): number => Date.now() + clockAhead;

export function failureOf(error: unknown): Failure {
  if (error instanceof RequestFailed) return error.failure;
  return { code: "UNKNOWN", message: error instanceof Error ? error.message : String(error), nextStep: null };
}

export const isAborted = (error: unknown): boolean => (error as { name?: string } | null)?.name === "AbortError";

/**
 * The service refuses a request if the user has too many others in flight. The page then tries again after each of these times. Often the other requests belong
 * to the page that the user has just left, and end soon.
 */
const limitWaitsMs = [150, 400, 1000, 2000];

async function send(path: string, init: RequestInit): Promise<Response> {
  for (const waitMs of limitWaitsMs) {
    try {
      return await sendOnce(path, init);
    } catch (error) {
      if (!(error instanceof RequestFailed) || error.failure.code !== "LIMIT") throw error;
      await new Promise((resolve) => setTimeout(resolve, waitMs));
      init.signal?.throwIfAborted();
    }
  }
  return sendOnce(path, init);
}

async function sendOnce(path: string, init: RequestInit): Promise<Response> {
  let response: Response;
  try {
    response = await fetch(path, { ...init, credentials: "same-origin", cache: "no-store" });
  } catch (error) {
    if (isAborted(error)) throw error;
    if (serviceAwaySince.get() === null) serviceAwaySince.set(Date.now());
    throw new RequestFailed({
      code: "CONSOLE_AWAY",
      message: "The console itself does not respond",
      nextStep: "Start it again. This page continues by itself.",
    });
  }
  serviceAwaySince.set(null);
  if (response.ok) return response;
  const body: unknown = await response.json().catch(() => null);
  const { at, code, message, nextStep } = (body ?? {}) as Partial<Failure>;
  if (code === "LOGIN_NEEDED") isLoginNeeded.set(true);
  if (code === "CLUSTER_AWAY") clusterRefusals.set(clusterRefusals.get() + 1);
  throw new RequestFailed(
    {
      code: code ?? `HTTP_${response.status}`,
      message: message ?? `The console responded with ${response.status} ${response.statusText} to ${path}`,
      nextStep: nextStep ?? null,
      at,
    },
    body,
  );
}

export function queryText(query: object): string {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== null);
  return pairs.length === 0 ? "" : `?${new URLSearchParams(pairs.map(([name, value]) => [name, String(value)]))}`;
}

type Query<Path extends keyof GetRoutes> = GetRoutes[Path]["query"];

export async function get<Path extends keyof GetRoutes>(
  path: Path,
  query: Query<Path>,
  signal?: AbortSignal,
): Promise<GetRoutes[Path]["answer"]> {
  const response = await send(path + queryText(query), { signal });
  return (await response.json()) as GetRoutes[Path]["answer"];
}

export async function post<Path extends keyof PostRoutes>(
  path: Path,
  body: PostRoutes[Path]["body"],
  signal?: AbortSignal,
): Promise<PostRoutes[Path]["answer"]> {
  const response = await send(path, { method: "POST", headers: requestHeaders, body: JSON.stringify(body), signal });
  return (await response.json()) as PostRoutes[Path]["answer"];
}

/** Yields the lines unless one says that the response has failed. Then it yields those before it, and throws. */
function* untilFailed<Line>(texts: readonly string[]): Generator<Line[]> {
  const all = texts.filter(Boolean).map((line) => JSON.parse(line) as Line | BrokenLine);
  const last = all.at(-1) as BrokenLine | undefined;
  const hasFailed = last?.kind === "failed";
  yield (hasFailed ? all.slice(0, -1) : all) as Line[];
  if (hasFailed) throw new RequestFailed(last.error);
}

/**
 * Yields the lines of an answer as they arrive, several at a time. Leaving the loop early closes the request. Throws a
 * `RequestFailed` also if the answer fails after its first lines.
 */
export async function* lines<Path extends keyof LineRoutes>(
  path: Path,
  body: LineRoutes[Path]["body"],
  signal?: AbortSignal,
): AsyncGenerator<LineRoutes[Path]["line"][]> {
  const response = await send(path, { method: "POST", headers: requestHeaders, body: JSON.stringify(body), signal });
  if (response.body === null) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) break;
      rest += value;
      const end = rest.lastIndexOf("\n");
      if (end < 0) continue;
      const complete = rest.slice(0, end).split("\n");
      rest = rest.slice(end + 1);
      yield* untilFailed<LineRoutes[Path]["line"]>(complete);
    }
    if (rest.trim() !== "") yield* untilFailed<LineRoutes[Path]["line"]>([rest]);
  } finally {
    await reader.cancel().catch(() => {});
  }
}
