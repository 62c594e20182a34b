// Lists what each service offers: its settings from its table, and its routes and metrics from an instance that runs
// beside a temporary broker.

import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import { httpSettings, type Service, type ServiceContext, startService } from "@blumfeld/service";
import { startBroker } from "blumfeld";
import { definitionLines } from "./definitions.ts";

/** Routes that `startService` adds to those that a service declares. */
const commonPaths = ["/live", "/health", "/metrics"];

export async function serviceLines(): Promise<string[]> {
  const broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: { "group.initial.rebalance.delay.ms": 0 },
  });
  try {
    const lines = await Promise.all(
      serviceTable.map(async (row) => {
        const service = await row.load();
        const offered = [...declared(service), ...(await served(service, broker.bootstrap))];
        return offered.map((line) => `service ${row.name} ${line}`);
      }),
    );
    return lines.flat();
  } finally {
    await broker.close();
  }
}

function declared(service: Service): string[] {
  const { clusterPrefix, environmentPrefix, listenerPrefix, olderNames = {}, partPrefixes = [], protocol } = service;
  const prefixes = [clusterPrefix, ...partPrefixes, ...(listenerPrefix === undefined ? [] : [listenerPrefix])];
  return [
    `port ${service.port}`,
    ...(protocol === undefined ? [] : [`port ${protocol.securePort} for ${protocol.secure}`]),
    `environment ${environmentPrefix}*`,
    ...prefixes.map((prefix) => `setting ${prefix}*`),
    ...Object.entries(olderNames).map(([older, name]) => `setting ${older} is ${name}`),
    ...definitionLines({ ...httpSettings, ...service.settings }).map((line) => `setting ${line}`),
  ];
}

async function served(service: Service, bootstrapServers: string): Promise<string[]> {
  const routes: { readonly method: string; readonly path: string; readonly handler: unknown }[] = [];
  const lines: string[] = [];
  const watched = (http: ServiceContext["http"]): ServiceContext["http"] => ({
    acceptsHost: (host) => http.acceptsHost(host),
    guard: (check) => http.guard(check),
    route(method, path, ...rest) {
      routes.push({ method, path, handler: rest.at(-1) });
      if (rest.length === 2 && rest[0].webSocket !== undefined) lines.push(`route WebSocket ${path}`);
      http.route(method, path, ...rest);
    },
  });
  await using running = await startService(
    { ...service, start: (context) => service.start({ ...context, http: watched(context.http) }) },
    { bootstrapServers, port: 0 },
  );
  // A service may declare its "not found" response for single paths too. Such routes offer nothing.
  const notFound = routes.find(({ path }) => path === "/*")?.handler;
  for (const { handler, method, path } of routes) if (handler !== notFound) lines.push(`route ${method} ${path}`);
  for (const path of commonPaths) {
    const response = await fetch(`http://${new URL(running.url).host}${path}`);
    await response.arrayBuffer();
    if (response.status !== 404) lines.push(`route GET ${path}`);
  }
  for (const [, name, kind] of (await running.metrics.render()).matchAll(/^# TYPE (\S+) (\S+)$/gm))
    lines.push(`metric ${name} | ${kind}`);
  return lines;
}
