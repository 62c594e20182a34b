// Reads the bodies of requests to Kafka Connect's REST API. If a body is wrong, the request is refused with the status 400 and a message that says what would
// be right.
import { HttpError } from "@blumfeld/service";
import type { Config, SourceOffset } from "../api/connector.ts";
import type { TargetState } from "../runtime/runtime.ts";

type Fields = Readonly<Record<string, unknown>>;

function fieldsOf(body: unknown, what: string): Fields {
  if (typeof body === "object" && body !== null && !Array.isArray(body)) return body as Fields;
  throw new HttpError(400, `${what} has to be a JSON object`);
}

/**
 * Returns the settings as texts: in the request, numbers and booleans may stand without quotes. A setting that is null stays null, which means that it is
 * absent.
 */
export function settingsIn(body: unknown, what = "The configuration"): Record<string, string | null> {
  const settings: Record<string, string | null> = Object.create(null);
  for (const [name, value] of Object.entries(fieldsOf(body, what))) {
    if (typeof value === "object" && value !== null)
      throw new HttpError(
        400,
        `The setting ${name} is ${Array.isArray(value) ? "a list" : "an object"} and has to be a string`,
      );
    settings[name] = value === null ? null : String(value);
  }
  return settings;
}

export function configIn(body: unknown, what?: string): Config {
  const config: Record<string, string> = Object.create(null);
  for (const [name, value] of Object.entries(settingsIn(body, what))) if (value !== null) config[name] = value;
  return config;
}

/** Returns the configuration with the connector's name in it. Refuses a configuration that names another connector. */
export function named(config: Config, name: string): Config {
  if (config.name !== undefined && config.name !== name)
    throw new HttpError(
      400,
      `Connector name configuration (${config.name}) doesn't match connector name in the URL (${name})`,
    );
  return Object.assign(Object.create(null), config, { name });
}

/** Refuses a connector's name if it is empty or has control characters: such a name could not be shown, or be used in a request. */
export function checkName(name: string): void {
  const control = [...name].filter((letter) => letter < " " || letter === "\u007f");
  const complaint =
    name.trim() === ""
      ? "String may not be empty"
      : `String may not contain control sequences but had the following ASCII chars: ${control.map((letter) => letter.charCodeAt(0)).join(", ")}`;
  if (name.trim() === "" || control.length > 0)
    throw new HttpError(400, `Invalid value ${name} for configuration name: ${complaint}`);
}

const initialStates: Readonly<Record<string, TargetState>> = {
  RUNNING: "STARTED",
  PAUSED: "PAUSED",
  STOPPED: "STOPPED",
};

export interface NewConnector {
  readonly name: string;
  readonly config: Config;
  readonly target: TargetState | null;
}

export function newConnectorIn(body: unknown): NewConnector {
  const { config, initial_state: initialState = null, name = "", ...others } = fieldsOf(body, "The body");
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw new HttpError(400, `The field ${unknown} is unknown; there are name, config and initial_state`);
  if (typeof name !== "string") throw new HttpError(400, "The field name has to be a string");
  const target = initialState === null ? null : initialStates[String(initialState).toUpperCase()];
  if (target === undefined)
    throw new HttpError(
      400,
      `initial_state is ${JSON.stringify(initialState)}; there are ${Object.keys(initialStates).join(", ")}`,
    );
  return { name: name.trim(), config: configIn(config, "The field config"), target };
}

export function offsetsIn(body: unknown): readonly SourceOffset[] {
  const { offsets } = fieldsOf(body, "The body");
  if (!Array.isArray(offsets) || offsets.length === 0)
    throw new HttpError(400, "Partitions / offsets need to be provided for an alter offsets request");
  return offsets.map((item) => {
    const { offset = null, partition } = fieldsOf(item, "Each of the offsets");
    return {
      partition: fieldsOf(partition, "The field partition"),
      offset: offset === null ? null : fieldsOf(offset, "The field offset"),
    };
  });
}
