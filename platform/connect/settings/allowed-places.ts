// Finds the files and hosts that a connector's settings lead to, and checks that it may use them.
import { hostsIn, Places } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { ConfigProblem, PluginSettings } from "../api/settings.ts";

const foldersSetting = "blumfeld.connector.folders";
const hostsSetting = "blumfeld.connector.hosts";

export interface PlaceCheck {
  /**
   * Whether host names are looked up, so that their addresses can be checked. True when the connector starts. False when its configuration is only validated:
   * values with placeholders that could not be replaced are then accepted, and so are host names that may turn out to have an allowed address.
   */
  readonly asksNames: boolean;
}

export class AllowedPlaces {
  readonly #places: Places;

  /** Reads from the worker's configuration which files and hosts its connectors may use. */
  constructor(worker: Config) {
    const listOf = (setting: string) => ({ setting, list: listIn(worker[setting]) });
    this.#places = new Places({
      users: "this worker's connectors",
      folders: listOf(foldersSetting),
      hosts: listOf(hostsSetting),
    });
  }

  /** Finds the settings that lead to a file or a host which connectors may not use. */
  async problems(settings: PluginSettings, config: Config, check: PlaceCheck): Promise<ConfigProblem[]> {
    const problems: ConfigProblem[] = [];
    for (const [name, { leadsTo, type }] of Object.entries(settings)) {
      const text = config[name]?.trim() ?? "";
      if (leadsTo === undefined || text === "") continue;
      // A placeholder such as `${env:HOST}` is replaced when the connector starts, and the whole value is checked then.
      if (!check.asksNames && /\$\{[^}]*:/.test(text)) continue;
      for (const value of type === "LIST" ? text.split(",") : [text]) {
        const complaint = await this.#complaint(leadsTo, value.trim(), check);
        if (complaint !== null) problems.push({ name, message: `${name} ${complaint}` });
      }
    }
    for (const [name, path] of clientKeysIn(config)) {
      const complaint = !check.asksNames && /\$\{[^}]*:/.test(path) ? null : await this.#fileComplaint(path);
      if (complaint !== null) problems.push({ name, message: `${name} ${complaint}` });
    }
    return problems;
  }

  #complaint(leadsTo: "file" | "address", value: string, check: PlaceCheck): Promise<string | null> {
    if (leadsTo === "file") return this.#fileComplaint(value);
    const [, database] = /^jdbc:sqlite:(?:file:)?([^?]*)/.exec(value) ?? [];
    return database === undefined ? this.#hostsComplaint(value, check) : this.#fileComplaint(decoded(database));
  }

  async #fileComplaint(path: string): Promise<string | null> {
    if (path === "" || path === ":memory:") return null;
    return (await this.#places.fileRefusal(path, "read", null))?.complaint ?? null;
  }

  async #hostsComplaint(url: string, { asksNames }: PlaceCheck): Promise<string | null> {
    for (const host of hostsIn(url)) {
      const refusal = await this.#places.hostRefusal(host, null, asksNames);
      if (refusal !== null) return refusal.complaint;
    }
    return null;
  }
}

function listIn(text: string | undefined): readonly string[] | null {
  const entries = (text ?? "").split(",").map((entry) => entry.trim());
  const given = entries.filter((entry) => entry !== "");
  return given.length === 0 ? null : given;
}

/** Paths in URLs may be percent-encoded. If a percent sign encodes nothing, the text stays as it is. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Finds the files with a client's key and certificate among the parameters of a JDBC driver, with their settings. */
function clientKeysIn(config: Config): [name: string, path: string][] {
  const [, query = ""] = /^\s*jdbc:[^?]*\?(.*?)\s*$/s.exec(config["connection.url"] ?? "") ?? [];
  const inUrl = query.split("&").flatMap((pair): [string, string][] => {
    const [name = "", path = ""] = pair.split(/=(.*)/s).map(decoded);
    return /^ssl(key|cert)$/i.test(name) ? [["connection.url", path]] : [];
  });
  return [...inUrl, ...Object.entries(config).filter(([name]) => /^connection\.ssl(key|cert)$/i.test(name))];
}
