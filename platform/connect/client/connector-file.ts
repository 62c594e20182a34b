// Reads a connector's name and settings from the text of a file, in either of the usual forms: properties as for `connect-standalone`, or JSON as for POST
// /connectors.

export interface ConnectorFile {
  /** The connector's name. Empty if the file has none. */
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
  /** The state in which the connector is created: RUNNING, PAUSED or STOPPED. Undefined: the connector runs. */
  readonly initial_state?: string;
}

/**
 * Reads a connector's name and settings from a file's text, which is either a properties file or JSON. The JSON has the fields `name` and `config`, or the
 * settings alone. Lines of the JSON that begin with `//` or `#` are comments. A byte order mark at the beginning of the text is ignored. Throws a SyntaxError
 * if the JSON is not valid.
 */
export function connectorIn(
  text: string,
  parseProperties: (text: string) => readonly { name: string; value: string }[],
): ConnectorFile {
  const plain = text.replace(/^\uFEFF/, "");
  const withoutComments = plain.replace(/^[ \t]*(\/\/|#).*$/gm, "");
  if (!withoutComments.trimStart().startsWith("{")) {
    const config = settingsOf(Object.fromEntries(parseProperties(plain).map(({ name, value }) => [name, value])));
    return { name: (config.name ?? "").trim(), config };
  }
  const parsed = JSON.parse(withoutComments) as Record<string, unknown>;
  if (typeof parsed.config !== "object" || parsed.config === null)
    return { name: String(parsed.name ?? "").trim(), config: settingsOf(parsed) };
  const { config, initial_state: initialState, name } = parsed;
  const settings = settingsOf(config as Record<string, unknown>);
  return {
    name: String(name ?? settings.name ?? "").trim(),
    config: settings,
    ...(typeof initialState === "string" ? { initial_state: initialState } : {}),
  };
}

/** Returns the settings as texts, without those that are null. The object has no prototype, so that a setting may have any name. */
function settingsOf(given: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> {
  const settings: Record<string, string> = Object.create(null);
  for (const [name, value] of Object.entries(given)) {
    if (typeof value === "object" && value !== null) throw new SyntaxError(`the setting ${name} has to be a string`);
    if (value !== null) settings[name] = String(value);
  }
  return settings;
}
