// Decides which files and hosts a service may use for a user. Whoever may create a connector or a table could otherwise
// read every file of the service's machine, and send requests to every server that the machine reaches.
//
// An operator's list is the limit for everybody, and opens its places to every user. Without a list, administrators may
// use all places, and other users those for which they have a right. An entry that denies also wins over the list.
import { sep } from "node:path";
import { coversFile, coversHost, isHostNamed, type PlatformRight, type ResourcePattern } from "@blumfeld/core/security";
import { realPath } from "@blumfeld/host/disk";
import { AddressRanges, addressesOf, isAddress } from "@blumfeld/host/transport";
import { grantingStep, type UserRights } from "./user-rights.ts";

/** Addresses at which a cloud gives each of its machines the secrets of that machine. They must be listed to be used. */
const linkLocal = new AddressRanges(["169.254.0.0/16", "fe80::/10", "fd00:ec2::254"]);

export interface PlacesOptions {
  /** Who uses the places, for messages: "this worker's connectors". */
  readonly users: string;
  /** The operator's lists, each with the name of its setting. Null: there is none. */
  readonly folders: { readonly setting: string; readonly list: readonly string[] | null };
  readonly hosts: { readonly setting: string; readonly list: readonly string[] | null };
}

export interface PlaceRefusal {
  /** What the place is and why it is refused. It follows the name of the option: "leads to /etc/passwd, and …". */
  readonly complaint: string;
  /** The right that was needed, for the audit log. */
  readonly right: PlatformRight;
}

export interface Host {
  readonly host: string;
  /** Null if the address names none. */
  readonly port: number | null;
}

export class Places {
  readonly #options: PlacesOptions;
  readonly #names: readonly string[];
  readonly #ranges: AddressRanges;

  constructor(options: PlacesOptions) {
    const hosts = options.hosts.list ?? [];
    const isRange = (entry: string): boolean => isAddress(entry.replace(/\/\d+$/, ""));
    this.#options = options;
    this.#names = hosts.filter((entry) => !isRange(entry));
    this.#ranges = new AddressRanges(hosts.filter(isRange));
  }

  /** Null if the file or folder may be used. Links are followed first. `rights`: null for the service's own work. */
  async fileRefusal(
    path: string,
    operation: "read" | "write",
    rights: UserRights | null,
  ): Promise<PlaceRefusal | null> {
    const { folders, users } = this.#options;
    if (folders.list === null && (rights?.isAdministrator ?? true)) return null;
    const real = await realPath(path);
    const right = { operation, type: "file", name: real } as const;
    const listed = await Promise.all((folders.list ?? []).map((folder) => realPath(folder)));
    if (
      folders.list !== null &&
      !listed.some((folder) => (real + sep).startsWith(folder.endsWith(sep) ? folder : folder + sep))
    )
      return {
        right,
        complaint: `leads to ${real}, and ${users} may only use ${folders.list.join(", ")} (${folders.setting})`,
      };
    return refusalByRights(right, rights, folders, (entry) => coversFile(entry, real, sep));
  }

  /**
   * Null if the host may be used. `asksNames`: whether a name is looked up, so that its addresses can be checked. Without
   * that, a name is accepted if it may turn out to have a listed address.
   */
  async hostRefusal({ host, port }: Host, rights: UserRights | null, asksNames: boolean): Promise<PlaceRefusal | null> {
    const { hosts, users } = this.#options;
    const name = (host.includes(":") ? `[${host}]` : host).toLowerCase();
    const right = { operation: "read", type: "host", name: port === null ? name : `${name}:${port}` } as const;
    // The rights come first: a lookup would carry a name that the user has chosen to a server of the user's choice.
    const refusal = refusalByRights(right, rights, hosts, (entry) => coversHost(entry, right.name));
    if (refusal !== null) return refusal;
    if (this.#isListed(host, isAddress(host) ? [host] : asksNames ? await addressesOf(host) : null)) return null;
    const allowed = hosts.list === null ? "not use link-local addresses" : `only use ${hosts.list.join(",")}`;
    return { right, complaint: `leads to ${host}, and ${users} may ${allowed} (${hosts.setting})` };
  }

  #isListed(host: string, addresses: readonly string[] | null): boolean {
    if (addresses?.some((address) => linkLocal.has(address) && !this.#ranges.has(address)) === true) return false;
    if (this.#options.hosts.list === null || this.#names.some((name) => isHostNamed(host, name.toLowerCase())))
      return true;
    if (addresses === null) return !this.#ranges.isEmpty;
    return addresses.length > 0 && addresses.every((address) => this.#ranges.has(address));
  }
}

function refusalByRights(
  right: PlatformRight,
  rights: UserRights | null,
  { list, setting }: PlacesOptions["folders"],
  covers: (entry: ResourcePattern) => boolean,
): PlaceRefusal | null {
  if (rights === null || rights.isAdministrator) return null;
  const verdict = rights.verdict(right, covers);
  if (verdict === "allow" || (verdict === "none" && list !== null)) return null;
  const nextStep =
    verdict === "deny" ? "an ACL denies it" : `${grantingStep(rights.name, right)}, or list it in ${setting}`;
  return {
    right,
    complaint: `leads to ${right.name}, on which User:${rights.name} has no ${right.operation} permission; ${nextStep}`,
  };
}

/** Returns the hosts of a URL. A URL for JDBC may have several. An address without a protocol counts as an http URL. */
export function hostsIn(text: string): Host[] {
  const bare = (host: string): string => host.replace(/^\[|\]$/g, "");
  const url = /^jdbc:|:\/\//i.test(text) ? text : `http://${text}`;
  // An http URL may contain an IP address in an unusual form, such as a single number. The class URL converts it to the usual form.
  if (/^https?:/i.test(url) && URL.canParse(url)) {
    const { hostname, port, protocol } = new URL(url);
    const usual = url !== text && !/:80$/.test(text) ? null : protocol === "https:" ? 443 : 80;
    return [{ host: bare(hostname), port: port === "" ? usual : Number(port) }];
  }
  const [, authority = ""] = /^[^/]*\/\/([^/?#]*)/.exec(url) ?? [];
  return authority
    .replace(/^.*@/s, "")
    .split(",")
    .map((one) => ({
      host: bare(one.replace(/:\d*$/, "")) || "localhost",
      port: Number(/:(\d+)$/.exec(one)?.[1]) || null,
    }));
}
