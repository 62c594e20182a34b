// Decides which files, hosts, config providers and functions the gateway uses for a user: by a right, or by a list of
// its operator. Each method throws an HttpError 403 that names the missing right, and writes that to the audit log.

import { dirname, resolve, sep } from "node:path";
import { realPath } from "@blumfeld/host/disk";
import {
  type Host,
  HttpError,
  type PlaceRefusal,
  Places,
  type ServiceContext,
  type UserRights,
} from "@blumfeld/service";
import type { GatewaySettings } from "../gateway-settings.ts";
import { checkpointPlaceOf } from "./checkpoint-place.ts";

type Context = ServiceContext<GatewaySettings>;
type NamedType = "config-provider" | "function";

const listSettings = {
  file: "sql-gateway.folders",
  host: "sql-gateway.hosts",
  "config-provider": "sql-gateway.placeholders",
  function: "sql-gateway.functions.modules",
} as const;

/** The folders of savepoints and kept checkpoints. They have the rows of a job's state, whoever may read its topics. */
const stateFolder = /[/\\](savepoint-[0-9a-f]{6}-[0-9a-f]{12}|[0-9a-f]{32}[/\\]chk-\d+)([/\\]|$)/;

const isInside = (path: string, folder: string): boolean => (path + sep).startsWith(folder + sep);

export class GatewayPlaces {
  readonly #context: Context;
  readonly #places: Places;

  constructor(context: Context) {
    this.#context = context;
    const listOf = (type: "file" | "host") => ({ setting: listSettings[type], list: this.#list(type) });
    this.#places = new Places({
      users: "this gateway's tables and jobs",
      folders: listOf("file"),
      hosts: listOf("host"),
    });
  }

  /** Whether the operator has limited anything, also for administrators and for users without a login. */
  get hasLists(): boolean {
    return Object.values(listSettings).some((setting) => this.#context.settings.get(setting).length > 0);
  }

  /** `what`: the option or setting that names the file. */
  async requireFile(rights: UserRights, what: string, path: string, operation: "read" | "write"): Promise<void> {
    for (const meant of await meaningsOf(path)) {
      this.#refuse(rights, what, await this.#places.fileRefusal(meant, operation, rights));
      if (rights.isAdministrator) continue;
      const name = await realPath(meant);
      if (!stateFolder.test(name) && !(await this.#isOwn(name))) continue;
      const complaint = `leads to ${name}, which has the state of jobs or the stored tables of users; choose another location`;
      this.#refuse(rights, what, { right: { operation, type: "file", name }, complaint });
    }
  }

  /** Like `requireFile`, for a job that begins with this state. Checkpoints that the gateway has kept need no right. */
  async requireSavepoint(rights: UserRights, path: string): Promise<void> {
    const directory = this.#context.settings.get("state.dir");
    for (const meant of await meaningsOf(path)) {
      const real = await realPath(meant);
      if (directory !== "" && isInside(real, await realPath(`${directory}/checkpoints`))) continue;
      const setting = "execution.state-recovery.path";
      if (await this.#isOwn(real)) await this.requireFile(rights, setting, meant, "read");
      else this.#refuse(rights, setting, await this.#places.fileRefusal(meant, "read", rights));
    }
  }

  /** `asksNames`: as for `Places`. */
  async requireHosts(rights: UserRights, what: string, hosts: readonly Host[], asksNames: boolean): Promise<void> {
    for (const host of hosts) this.#refuse(rights, what, await this.#places.hostRefusal(host, rights, asksNames));
  }

  allows(rights: UserRights, type: NamedType, name: string): boolean {
    const isListed = this.#isListed(type, name);
    if (isListed === false) return false;
    const verdict = rights.isAdministrator ? "allow" : rights.verdict({ operation: "read", type, name });
    return verdict === "allow" || (verdict === "none" && isListed === true);
  }

  require(rights: UserRights, type: NamedType, name: string): void {
    if (this.allows(rights, type, name)) return;
    const right = { operation: "read", type, name } as const;
    if (this.#isListed(type, name) !== false) throw this.#context.rights.refusal(rights, right);
    const complaint = `${name} is not among those that ${listSettings[type]} allows: ${this.#list(type)!.join(", ")}`;
    this.#refuse(rights, `The ${type}`, { right, complaint });
  }

  /** Null: there is no list. */
  #isListed(type: NamedType, name: string): boolean | null {
    const covers = (entry: string): boolean =>
      entry.endsWith("*") ? name.startsWith(entry.slice(0, -1)) : entry === name;
    return this.#list(type)?.some(covers) ?? null;
  }

  #list(type: keyof typeof listSettings): readonly string[] | null {
    const list = this.#context.settings.get(listSettings[type]);
    return list.length === 0 ? null : list;
  }

  async #isOwn(real: string): Promise<boolean> {
    const { settings } = this.#context;
    for (const folder of [
      settings.get("state.dir"),
      settings.get("sql-gateway.catalog.dir"),
      checkpointPlaceOf(settings) ?? "",
    ])
      if (folder !== "" && isInside(real, await realPath(folder))) return true;
    return false;
  }

  #refuse({ name }: UserRights, what: string, refusal: PlaceRefusal | null): void {
    if (refusal === null) return;
    this.#context.audit.access(name, refusal.right, false);
    throw new HttpError(403, `${what} ${refusal.complaint}`, { code: 40301 });
  }
}

/** The name of the right for a function at a place such as './functions.mjs#discount'. */
export const moduleOf = (place: string): string => resolve(place.split("#")[0]!);

/** After a link, `..` means one folder to Node's functions for paths and another to the operating system. */
async function meaningsOf(path: string): Promise<string[]> {
  const [first, ...others] = path.split(/(?<=^|[/\\])\.\.(?=[/\\]|$)/);
  let followed = first!;
  for (const rest of others) followed = dirname(await realPath(followed)) + rest;
  return others.length === 0 ? [path] : [path, followed];
}
