// One request to the catalog, with what its route needs.

import { assert } from "@blumfeld/core/base";
import { parseExact } from "@blumfeld/core/json";
import {
  checkJsonShape,
  type HttpMethod,
  type HttpRequest,
  type ServiceContext,
  type TableRecord,
} from "@blumfeld/service";
import { refusal } from "./errors.ts";
import type { FileAccess } from "./file-access.ts";
import type { Inheritance } from "./inheritance.ts";
import type { SplitCommits } from "./split-commits.ts";
import { type CatalogState, checkedName, dottedName, type Name } from "./state.ts";
import type { TableOwners } from "./table-owners.ts";
import type { Warehouse } from "./warehouse.ts";

export interface CatalogParts extends Pick<ServiceContext, "audit" | "rights" | "clock" | "random" | "logger"> {
  readonly state: CatalogState;
  readonly warehouse: Warehouse;
  readonly tableOwners: TableOwners;
  readonly inheritance: Inheritance;
  readonly fileAccess: FileAccess;
  readonly splitCommits: SplitCommits;
  /** Stores all of these records or none. */
  write(records: readonly TableRecord[]): Promise<void>;
}

/** All but GET run on the elected instance, in the order that `ChangeQueue` gives them. */
export type Route = readonly [HttpMethod, path: string, handle: (call: Call, parts: CatalogParts) => Promise<unknown>];

/**
 * The most objects in a request's body. It is lower than in other services, because the parser that keeps every digit
 * is ten times slower than JSON.parse.
 */
const objectCountMax = 100_000;

/** Splits a namespace as the REST API writes it, with the unit separator between its levels. */
export const levelsIn = (text: string): Name => checkedName(text.split("\x1f"));

/** The value of a field that is false by default. Throws a 400 unless it is a boolean, or the string of one. */
export function flagOf(field: string, given: unknown): boolean {
  const text = String(given ?? false).toLowerCase();
  if (text === "true" || text === "false") return text === "true";
  throw refusal("BadRequest", `${field} must be true or false, not ${given}`);
}

export class Call {
  readonly request: HttpRequest;
  readonly #rights: ServiceContext["rights"];

  constructor(request: HttpRequest, rights: ServiceContext["rights"]) {
    this.request = request;
    this.#rights = rights;
  }

  /** The namespace in the path `/v1/namespaces/NAMESPACE/…`. */
  get namespace(): Name {
    return levelsIn(this.#pathPart(3));
  }

  /** The table or view in the path `/v1/namespaces/NAMESPACE/tables/TABLE`, with the levels of its namespace. */
  get table(): Name {
    return checkedName([...this.namespace, this.#pathPart(5)]);
  }

  /** The members of the body that are not null. Their types are not checked. */
  body<Body>(): Partial<Body> {
    checkJsonShape(this.request.body as Buffer, objectCountMax);
    try {
      const members = Object.entries(parseExact(String(this.request.body), { depthMax: 200 }) as object);
      return Object.fromEntries(members.filter(([, member]) => member !== null)) as Partial<Body>;
    } catch (error) {
      throw refusal("BadRequest", `the body is not a valid JSON object: ${(error as Error).message}`);
    }
  }

  /** Tells the audit log what the request is about to change. */
  announce(operation: string, type: "table" | "namespace", name: Name, what?: string): void {
    this.request.announceChange({ operation, type, name: dottedName(name) }, what === undefined ? {} : { what });
  }

  /**
   * Rejects unless the user may do this to the table. For reading, the cached permissions are tried first, and then
   * fresh ones.
   */
  async require(operation: "read" | "write" | "delete", table: Name): Promise<void> {
    if (operation === "read") {
      const cached = await this.visibility();
      if (cached.seesTable(table)) return;
      // The permission may have been granted a moment ago.
      const fresh = await this.freshVisibility();
      if (fresh.seesTable(table)) return;
    }
    await this.#rights.require(this.request.user, { operation, type: "table", name: dottedName(table) });
  }

  /** A permission on a namespace is that on all its tables, which an entry for `NAMESPACE.*` gives. */
  requireAllIn(operation: "write" | "delete", namespace: Name): Promise<void> {
    return this.require(operation, [...namespace, "*"]);
  }

  requireAdministrator(what: string): Promise<void> {
    return this.#rights.requireAdministrator(this.request.user, what);
  }

  /** Like `visibility`, but reads the user's permissions again instead of using the cached ones. */
  freshVisibility() {
    const ageMsMax = 0;
    return this.visibility(ageMsMax);
  }

  /**
   * What the user may see, by permissions that were read at most `ageMsMax` ago. A namespace is visible if they may
   * read or write anything in it. Whoever may write a table may also read it, unless that is denied.
   * `hasPermissionInside` says whether the user has a permission on all tables of a namespace, or on some name in it.
   */
  async visibility(ageMsMax?: number) {
    const rights = await this.#rights.of(this.request.user, ageMsMax);
    const right = (operation: "read" | "write", name: Name) =>
      ({ operation, type: "table", name: dottedName(name) }) as const;
    const hasPermissionInside = (operation: "read" | "write", namespace: Name): boolean =>
      rights.allows(right(operation, [...namespace, "*"])) ||
      rights
        .entriesFor("table", operation)
        .some((entry) => entry.permission === "allow" && entry.resourceName.startsWith(`${dottedName(namespace)}.`));
    return {
      hasPermissionInside,
      seesNamespace: (name: Name): boolean => hasPermissionInside("read", name) || hasPermissionInside("write", name),
      seesTable: (name: Name): boolean =>
        rights.allows(right("read", name)) ||
        (rights.allows(right("write", name)) && rights.verdict(right("read", name)) !== "deny"),
    };
  }

  /** One decoded part of the request's path. Java's client writes a space as a plus, also in a path. */
  #pathPart(at: number): string {
    const part = this.request.path.split("/")[at];
    assert(part !== undefined, "a route reads only the parts that its path has");
    return decodeURIComponent(part.replaceAll("+", " "));
  }
}
