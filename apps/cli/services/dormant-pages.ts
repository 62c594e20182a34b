// What `blum start` responds to probes and scrapes in place of a service, so that monitoring starts no process.
import { dormantHeader, livePage, PageGuard, type ProbePage, probePage } from "@blumfeld/host/http";
import { metricsContentType } from "@blumfeld/host/metrics";

export interface DormantState {
  /** False once the service is starting. */
  readonly isDormant: boolean;
  /** What everybody is told after its last start has failed. */
  readonly failure: string | null;
  /** The failure with its cause, if the peer may know it. It can contain paths of this machine. */
  readonly cause?: string | undefined;
  readonly isSecure: boolean;
  /** The JSON of a healthy service's `/health`, if it has a format of its own. */
  readonly health?: object | undefined;
}

const guard = new PageGuard({});

const gauge = (name: string, help: string): string => `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${name} 1\n`;

const metricsPage: ProbePage = {
  status: 200,
  contentType: metricsContentType,
  body:
    gauge("blumfeld_service_healthy", "1 if the service can do its work, 0 while /health says why not.") +
    gauge("blumfeld_service_dormant", "1 while the service has no work, and starts at its first request."),
};

/** Returns the response to a connection's first bytes, or null if only the service itself can give it. */
export function dormantResponse(first: Buffer, state: DormantState): string | null {
  const request = /^(GET|HEAD) (\S+) HTTP\/1\.[01]\r\n((?:.+\r\n)*)\r\n$/.exec(first.toString("latin1"));
  if (request === null) return null;
  const [, method, path, headers] = request;
  const page = pageAt(path!, /^host:(.*)/im.exec(headers!)?.[1], state);
  return page && responseOf(page, state.isDormant, method === "HEAD");
}

export const failureResponse = (failure: string): string => responseOf(probePage(failure), false, false);

function responseOf(page: ProbePage, isDormant: boolean, isHead: boolean): string {
  return [
    `HTTP/1.1 ${page.status} ${page.status === 200 ? "OK" : "Service Unavailable"}`,
    `content-type: ${page.contentType}`,
    `content-length: ${Buffer.byteLength(page.body)}`,
    `${dormantHeader}: ${isDormant}`,
    "connection: close",
    "",
    isHead ? "" : page.body,
  ].join("\r\n");
}

function pageAt(path: string, host: string | undefined, state: DormantState): ProbePage | null {
  const { failure, health, isDormant, isSecure } = state;
  if (failure !== null && path === "/live") return probePage((guard.acceptsHost(host) && state.cause) || failure);
  if (failure !== null) return isSecure ? null : probePage(failure);
  if (path === "/live") return livePage;
  if (isSecure || !isDormant) return null;
  if (path === "/metrics") return guard.acceptsHost(host) ? metricsPage : null;
  if (path !== "/health") return null;
  if (health === undefined) return probePage(null);
  return { status: 200, contentType: "application/json", body: JSON.stringify(health) };
}
