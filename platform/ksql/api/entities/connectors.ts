// The statements about connectors, which are passed on to Kafka Connect.
import { HttpError } from "@blumfeld/service";
import type { StatementOf } from "../../syntax/index.ts";
import { apiError } from "../base/errors.ts";
import type { ApiCall } from "../base/request.ts";
import { describeSources } from "./sources.ts";

interface ConnectorInfo {
  readonly type?: string;
  readonly config: Readonly<Record<string, string>>;
}

interface ConnectorStatus {
  readonly connector: { readonly state: string };
  readonly tasks: readonly { readonly state: string }[];
}

const pathOf = (name: string): string => `/connectors/${encodeURIComponent(name)}`;

/** Calls Connect. Resolves with null for the status `tolerated`, and rejects for other failures. */
async function callConnect<Body>(
  { access }: ApiCall,
  method: "GET" | "POST" | "DELETE",
  path: string,
  body?: unknown,
  tolerated?: number,
): Promise<Body | null> {
  const response = await access.connect(method, path, body);
  const { status } = response;
  if (status < 300) return (response.body ?? {}) as Body;
  if (status === tolerated) return null;
  const message = `Kafka Connect says: ${(response.body as { message?: string } | null)?.message ?? `status ${status}`}`;
  if (status === 401 || status === 403) throw apiError("forbidden", message);
  throw status < 500 ? apiError("badStatement", message) : new HttpError(500, message);
}

export const warning = (message: string): object => ({ "@type": "warning_entity", message });

/**
 * Returns the names by which Connect knows a class: in full, without its package, and also without the ending
 * Connector.
 */
function classAliasesOf(className: string): string[] {
  const simple = className.slice(className.lastIndexOf(".") + 1);
  return [className, simple, simple.replace(/Connector$/, "")];
}

/** Runs CREATE CONNECTOR. It refuses a SOURCE connector whose class is a sink, and the reverse. */
export async function createConnector(
  { ifNotExists, name, options, type }: StatementOf<"createConnector">,
  call: ApiCall,
): Promise<object> {
  // Connect's options are in lower case, but the parser has turned a name without quotes into upper case.
  const config = Object.fromEntries(
    [...options].map(([key, { value }]) => [key === key.toUpperCase() ? key.toLowerCase() : key, value]),
  );
  if (config.name !== undefined && config.name !== name)
    throw apiError(
      "badStatement",
      `The option name is '${config.name}', but the statement names the connector ${name}. Remove the option.`,
    );
  if (ifNotExists && (await callConnect(call, "GET", pathOf(name), undefined, 404)) !== null)
    return warning(`The connector ${name} exists already.`);
  const plugins = await callConnect<readonly { class: string; type: string }[]>(call, "GET", "/connector-plugins");
  const given = config["connector.class"];
  const wrongTypePlugin = plugins!.find(
    (plugin) => classAliasesOf(plugin.class).includes(given!) && plugin.type.toUpperCase() !== type,
  );
  if (wrongTypePlugin !== undefined)
    throw apiError(
      "badStatement",
      `${given} is a ${wrongTypePlugin.type} connector. Write CREATE ${wrongTypePlugin.type.toUpperCase()} CONNECTOR.`,
    );
  return { "@type": "connector_info", info: await callConnect(call, "POST", "/connectors", { name, config }) };
}

export async function dropConnector({ ifExists, name }: StatementOf<"dropConnector">, call: ApiCall): Promise<object> {
  const dropped = await callConnect(call, "DELETE", pathOf(name), undefined, ifExists ? 404 : undefined);
  return dropped === null
    ? warning(`The connector ${name} does not exist.`)
    : { "@type": "drop_connector", connectorName: name };
}

/** Returns a connector's state for SHOW CONNECTORS. One that runs while none of its tasks does is shown as WARNING. */
function stateText({ connector, tasks }: ConnectorStatus): string {
  const running = tasks.filter(({ state }) => state === "RUNNING").length;
  const state = connector.state === "RUNNING" && tasks.length > 0 && running === 0 ? "WARNING" : connector.state;
  return `${state} (${running}/${tasks.length} tasks RUNNING)`;
}

/** Runs SHOW CONNECTORS. `wanted` is "source" or "sink", or null for both. */
export async function listConnectors(wanted: string | null, call: ApiCall): Promise<object> {
  type Expanded = Readonly<Record<string, { readonly info: ConnectorInfo; readonly status: ConnectorStatus }>>;
  const all = await callConnect<Expanded>(call, "GET", "/connectors?expand=info&expand=status");
  const connectors = Object.entries(all!)
    .filter(([, { info }]) => wanted === null || info.type === wanted)
    .map(([name, { info, status }]) => ({
      name,
      type: info.type ?? "unknown",
      className: info.config["connector.class"],
      state: stateText(status),
    }));
  return { "@type": "connector_list", connectors };
}

export async function listPlugins(call: ApiCall): Promise<object> {
  const plugins = await callConnect<readonly { class: string; type: string; version: string }[]>(
    call,
    "GET",
    "/connector-plugins",
  );
  const connectorsPlugins = plugins!.map(({ class: className, type, version }) => ({ className, type, version }));
  return { "@type": "connector_plugins_list", connectorsPlugins };
}

/** Runs DESCRIBE CONNECTOR. The result also describes the streams and tables on the topics that the connector uses. */
export async function describeConnector({ name }: StatementOf<"describeConnector">, call: ApiCall): Promise<object> {
  const [info, status, used] = await Promise.all([
    callConnect<ConnectorInfo>(call, "GET", pathOf(name)),
    callConnect<ConnectorStatus>(call, "GET", `${pathOf(name)}/status`),
    // A worker that does not track topics responds with 403.
    callConnect<Record<string, { topics: string[] }>>(call, "GET", `${pathOf(name)}/topics`, undefined, 403),
  ]);
  const topics = used?.[name]?.topics ?? [];
  const sources = await describeSources(({ topic }) => topics.includes(topic), false, call);
  return { "@type": "connector_description", connectorClass: info!.config["connector.class"], status, sources, topics };
}
