// Decides which files and hosts the connectors of a worker may use. Whoever may create a connector could otherwise read every file of the worker's machine, and
// send requests to every server that the machine reaches.
import { sep } from "node:path";
import { realPath } from "@blumfeld/host/disk";
import { AddressRanges, addressesOf, isAddress } from "@blumfeld/host/transport";
import type { Config } from "../api/connector.ts";
import type { ConfigProblem, PluginSettings } from "../api/settings.ts";

const foldersSetting = "blumfeld.connector.folders";
const hostsSetting = "blumfeld.connector.hosts";

/** Addresses at which a cloud gives each of its machines the secrets of that machine. Connectors may use them only if the worker's configuration lists them. */
const linkLocal = new AddressRanges(["169.254.0.0/16", "fe80::/10", "fd00:ec2::254"]);

export interface PlaceCheck {
  /**
   * Whether host names are looked up, so that their addresses can be checked. True when the connector starts. False when its configuration is only validated:
   * values with placeholders that could not be replaced are then accepted, and so are host names that may turn out to have an allowed address.
   */
  readonly asksNames: boolean;
}

export class AllowedPlaces {
  /** The folders whose files connectors may use. Null: all folders. */
  readonly #folders: readonly string[] | null;
  readonly #hosts: { readonly names: readonly string[]; readonly ranges: AddressRanges; readonly text: string } | null;

  /** Reads from the worker's configuration which files and hosts its connectors may use. */
  constructor(worker: Config) {
    const hosts = listIn(worker[hostsSetting]);
    const isRange = (entry: string): boolean => isAddress(entry.replace(/\/\d+$/, ""));
    this.#folders = listIn(worker[foldersSetting]);
    this.#hosts = hosts && {
      names: hosts.filter((entry) => !isRange(entry)).map((name) => name.toLowerCase()),
      ranges: new AddressRanges(hosts.filter(isRange)),
      text: hosts.join(","),
    };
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
    return database === undefined
      ? this.#hostsComplaint(hostsIn(value), check)
      : this.#fileComplaint(decoded(database));
  }

  async #fileComplaint(path: string): Promise<string | null> {
    if (this.#folders === null || path === "" || path === ":memory:") return null;
    const real = await realPath(path);
    for (const folder of this.#folders) {
      const allowed = await realPath(folder);
      if (real === allowed || real.startsWith(allowed.endsWith(sep) ? allowed : allowed + sep)) return null;
    }
    return `leads to ${real}, and this worker's connectors may only use ${this.#folders.join(", ")} (${foldersSetting})`;
  }

  async #hostsComplaint(hosts: readonly string[], { asksNames }: PlaceCheck): Promise<string | null> {
    for (const host of hosts) {
      const addresses = isAddress(host) ? [host] : asksNames ? await addressesOf(host) : null;
      if (!this.#isAllowed(host, addresses)) {
        const allowed = this.#hosts === null ? "not use link-local addresses" : `only use ${this.#hosts.text}`;
        return `leads to ${host}, and this worker's connectors may ${allowed} (${hostsSetting})`;
      }
    }
    return null;
  }

  #isAllowed(host: string, addresses: readonly string[] | null): boolean {
    const allowed = this.#hosts;
    const isListed = (address: string): boolean => allowed?.ranges.has(address) === true;
    if (addresses?.some((address) => linkLocal.has(address) && !isListed(address)) === true) return false;
    if (allowed === null || allowed.names.some((name) => isNamed(host, name))) return true;
    if (addresses === null) return !allowed.ranges.isEmpty;
    return addresses.length > 0 && addresses.every(isListed);
  }
}

function listIn(text: string | undefined): readonly string[] | null {
  const entries = (text ?? "").split(",").map((entry) => entry.trim());
  const given = entries.filter((entry) => entry !== "");
  return given.length === 0 ? null : given;
}

/** `*.example.com` stands for all names below example.com. */
function isNamed(host: string, name: string): boolean {
  return name.startsWith("*.") ? host.toLowerCase().endsWith(name.slice(1)) : host.toLowerCase() === name;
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

/** Returns the hosts of a URL. A URL for JDBC may have several. An address without a protocol counts as an http URL. */
function hostsIn(text: string): string[] {
  const bare = (host: string): string => host.replace(/^\[|\]$/g, "");
  const url = /^jdbc:|:\/\//i.test(text) ? text : `http://${text}`;
  // An http URL may contain an IP address in an unusual form, such as a single number. The class URL converts it to the usual form.
  if (/^https?:/i.test(url) && URL.canParse(url)) return [bare(new URL(url).hostname)];
  const [, authority = ""] = /^[^/]*\/\/([^/?#]*)/.exec(url) ?? [];
  const hosts = authority.replace(/^.*@/s, "").split(",");
  return hosts.map((host) => bare(host.replace(/:\d*$/, "")) || "localhost");
}
