// Finds the files and hosts that a plug-in's settings declare, and checks them against the operator's lists and a user's rights.

import { commaList } from "@blumfeld/core/base";
import { hostsIn, type PlaceRefusal, Places, type UserRights } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { Place } from "../api/place.ts";
import type { ConfigProblem, PluginSettings } from "../api/settings.ts";
import { percentDecoded } from "../data/percent-decoded.ts";

const foldersSetting = "blumfeld.connector.folders";
const hostsSetting = "blumfeld.connector.hosts";

export interface PlaceCheck {
  /**
   * Whether host names are looked up, so that their addresses can be checked. True when the connector starts. False when its configuration is only validated:
   * values with placeholders that could not be replaced are then accepted, and so are host names that may turn out to have an allowed address.
   */
  readonly asksNames: boolean;
}

/** A placeholder such as `${env:HOST}` is replaced when the connector starts, and the whole value is checked then. */
export const hasPlaceholder = (text: string): boolean => /\$\{[^}]*:/.test(text);

export class AllowedPlaces {
  readonly #places: Places;

  /** Reads from the worker's configuration which files and hosts its connectors may use. */
  constructor(worker: Config) {
    const listOf = (setting: string) => {
      const list = commaList(worker[setting]);
      return { setting, list: list.length === 0 ? null : list };
    };
    this.#places = new Places({
      users: "this worker's connectors",
      folders: listOf(foldersSetting),
      hosts: listOf(hostsSetting),
    });
  }

  /** Finds the settings that lead to a file or a host which no connector may use, whoever owns it. */
  async problems(settings: PluginSettings, config: Config, { asksNames }: PlaceCheck): Promise<ConfigProblem[]> {
    const places = [
      ...declaredPlaces(settings, config, "read").filter(
        ({ setting }) => asksNames || !hasPlaceholder(config[setting] ?? ""),
      ),
      ...clientKeysIn(config)
        .filter(([, path]) => asksNames || !hasPlaceholder(path))
        .flatMap(([setting, path]) => filePlaces(setting, path, "read")),
    ];
    const problems: ConfigProblem[] = [];
    for (const place of places) {
      const refusal = await this.refusal(place, null, asksNames);
      if (refusal !== null) problems.push({ name: place.setting, message: `${place.setting} ${refusal.complaint}` });
    }
    return problems;
  }

  /** Null if the place may be used, or is neither a file nor a host. `rights`: null to check only the operator's lists. */
  async refusal(place: Place, rights: UserRights | null, asksNames: boolean): Promise<PlaceRefusal | null> {
    if (place.kind === "file") return this.#places.fileRefusal(place.path, place.operation, rights);
    return place.kind === "host" ? this.#places.hostRefusal(place, rights, asksNames) : null;
  }
}

/** The places of the settings that have `leadsTo`. `operation`: what the plug-in does with their files. */
export function declaredPlaces(settings: PluginSettings, config: Config, operation: "read" | "write"): Place[] {
  return Object.entries(settings).flatMap(([setting, { defaultText, leadsTo, type }]) => {
    const text = config[setting]?.trim() || (leadsTo === "address" && defaultText) || "";
    if (leadsTo === undefined || leadsTo === "topic" || text === "") return [];
    return (type === "LIST" ? commaList(text) : [text]).flatMap((value): Place[] => {
      if (leadsTo === "file") return filePlaces(setting, value, operation);
      if (leadsTo === "module") return [{ setting, kind: "function", name: value }];
      const [, database] = /^jdbc:sqlite:(?:file:)?([^?]*)/.exec(value) ?? [];
      if (database !== undefined) return filePlaces(setting, percentDecoded(database), operation);
      // In this setting, the name of a replica set may stand before the hosts.
      const address = setting === "mongodb.hosts" ? value.replace(/^[^/]*\//, "") : value;
      return [...hostPlaces(setting, address), ...mongodbParameterPlaces(setting, value)];
    });
  });
}

const hostPlaces = (setting: string, address: string): Place[] =>
  hostsIn(address).map((host) => ({ setting, kind: "host", ...host }));

/** The proxy and the files that a connection string of MongoDB names. */
function mongodbParameterPlaces(setting: string, uri: string): Place[] {
  const pairs = [...new URLSearchParams(/^mongodb[^?]*\?([^#]*)/.exec(uri)?.[1])];
  const valuesOf = (pattern: RegExp) => pairs.filter(([name]) => pattern.test(name)).map(([, value]) => value);
  const [port = 1080] = valuesOf(/^proxyPort$/i);
  return [
    ...valuesOf(/^proxyHost$/i).map((host): Place => ({ setting, kind: "host", host, port: Number(port) })),
    ...valuesOf(/^tls\w*File$/i).flatMap((path) => filePlaces(setting, path, "read")),
  ];
}

const filePlaces = (setting: string, path: string, operation: "read" | "write"): Place[] =>
  path === "" || path === ":memory:" ? [] : [{ setting, kind: "file", path, operation }];

/** Finds the files with a client's key and certificate among the parameters of a JDBC driver, with their settings. */
function clientKeysIn(config: Config): [name: string, path: string][] {
  const [, query = ""] = /^\s*jdbc:[^?]*\?(.*?)\s*$/s.exec(config["connection.url"] ?? "") ?? [];
  const inUrl = query.split("&").flatMap((pair): [string, string][] => {
    const [name = "", path = ""] = pair.split(/=(.*)/s).map(percentDecoded);
    return /^ssl(key|cert)$/i.test(name) ? [["connection.url", path]] : [];
  });
  return [...inUrl, ...Object.entries(config).filter(([name]) => /^connection\.ssl(key|cert)$/i.test(name))];
}
