// The statements about connectors, which are passed on to Kafka Connect.
import { HttpError } from "@blumfeld/service";
import type { StatementOf } from "../../syntax/index.ts";
import { apiError } from "../base/errors.ts";
import type { Call } from "../base/request.ts";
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
async function ask<Body>(
  { access }: Call,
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

/** Connect also knows a class without its package, and without the ending Connector. */
function namesOf(className: string): string[] {
  const simple = className.slice(className.lastIndexOf(".") + 1);
  return [className, simple, simple.replace(/Connector$/, "")];
}

export async function createConnector(
  { ifNotExists, name, options, type }: StatementOf<"createConnector">,
  call: Call,
): Promise<object> {
  // Connect's names are in lower case, and a name without quotes has become upper case.
  const config = Object.fromEntries(
    [...options].map(([key, { value }]) => [key === key.toUpperCase() ? key.toLowerCase() : key, value]),
  );
  if (config.name !== undefined && config.name !== name)
    throw apiError(
      "badStatement",
      `The option name is '${config.name}', but the statement names the connector ${name}. Remove the option.`,
    );
  if (ifNotExists && (await ask(call, "GET", pathOf(name), undefined, 404)) !== null)
    return warning(`The connector ${name} exists already.`);
  const plugins = await ask<readonly { class: string; type: string }[]>(call, "GET", "/connector-plugins");
  const given = config["connector.class"];
  const other = plugins!.find((plugin) => namesOf(plugin.class).includes(given!) && plugin.type.toUpperCase() !== type);
  if (other !== undefined)
    throw apiError(
      "badStatement",
      `${given} is a ${other.type} connector. Write CREATE ${other.type.toUpperCase()} CONNECTOR.`,
    );
  return { "@type": "connector_info", info: await ask(call, "POST", "/connectors", { name, config }) };
}

export async function dropConnector({ ifExists, name }: StatementOf<"dropConnector">, call: Call): Promise<object> {
  const dropped = await ask(call, "DELETE", pathOf(name), undefined, ifExists ? 404 : undefined);
  return dropped === null
    ? warning(`The connector ${name} does not exist.`)
    : { "@type": "drop_connector", connectorName: name };
}

function stateText({ connector, tasks }: ConnectorStatus): string {
  const running = tasks.filter(({ state }) => state === "RUNNING").length;
  const state = connector.state === "RUNNING" && tasks.length > 0 && running === 0 ? "WARNING" : connector.state;
  return `${state} (${running}/${tasks.length} tasks RUNNING)`;
}

/** `wanted` is source or sink, or null for both. */
export async function listConnectors(wanted: string | null, call: Call): Promise<object> {
  type Expanded = Readonly<Record<string, { readonly info: ConnectorInfo; readonly status: ConnectorStatus }>>;
  const all = await ask<Expanded>(call, "GET", "/connectors?expand=info&expand=status");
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

export async function listPlugins(call: Call): Promise<object> {
  const plugins = await ask<readonly { class: string; type: string; version: string }[]>(
    call,
    "GET",
    "/connector-plugins",
  );
  const connectorsPlugins = plugins!.map(({ class: className, type, version }) => ({ className, type, version }));
  return { "@type": "connector_plugins_list", connectorsPlugins };
}

export async function describeConnector({ name }: StatementOf<"describeConnector">, call: Call): Promise<object> {
  const [info, status, used] = await Promise.all([
    ask<ConnectorInfo>(call, "GET", pathOf(name)),
    ask<ConnectorStatus>(call, "GET", `${pathOf(name)}/status`),
    // A worker that does not track topics responds with 403.
    ask<Record<string, { topics: string[] }>>(call, "GET", `${pathOf(name)}/topics`, undefined, 403),
  ]);
  const topics = used?.[name]?.topics ?? [];
  const sources = await describeSources(({ topic }) => topics.includes(topic), false, call);
  return { "@type": "connector_description", connectorClass: info!.config["connector.class"], status, sources, topics };
}
