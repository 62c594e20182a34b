// Calls an Iceberg REST catalog. It repeats no request whose outcome is unknown: only the caller can find out what
// became of a commit. The list of HTTP statuses in a `#call`, such as `[404]`, names the errors that the caller
// expects. They are returned as `body.error` instead of being thrown.
import { assert, RecentMap, sideBySide, withoutUrlSecrets } from "@blumfeld/core/base";
import { parseExact, writeExact } from "@blumfeld/core/json";
import { callHttp, HttpFailure, type HttpFetch, type HttpResponse } from "@blumfeld/host/http";
import {
  type Commit,
  CommitConflict,
  LakeUnavailable,
  type NewTable,
  type Properties,
  readMetadata,
  type TableMetadata,
  TableProblem,
} from "@blumfeld/iceberg/format";
import { listsByWriterProperty } from "../stores/locations.ts";
import { CatalogLogin } from "./login.ts";
import { TableResponses } from "./table-responses.ts";

export interface CatalogTable {
  readonly metadata: TableMetadata;
  /** The client's properties, together with those that the catalog hands out for a location, such as keys. */
  propertiesFor(location: string): Properties;
}

/** The members of all responses that this client reads. */
interface Body {
  readonly error?: { readonly message?: string };
  readonly defaults?: Properties;
  readonly overrides?: Properties;
  readonly metadata?: unknown;
  readonly config?: Properties;
  readonly "storage-credentials"?: readonly { readonly prefix: string; readonly config: Properties }[];
  readonly namespaces?: readonly (readonly string[])[];
  readonly identifiers?: readonly { readonly name: string }[];
  readonly "next-page-token"?: string | null;
}

const callMsMax = 60_000;
/** A task of the sink writes at most so many tables. */
const writtenTablesMax = 1000;

/** For loading many tables side by side. The size of a table's metadata is not known before it is read. */
export const loadBounds = { countMax: 16 } as const;
const listingBounds = { countMax: 8 } as const;

export class RestCatalog {
  readonly #given: Properties;
  readonly #url: string;
  readonly #fetch: HttpFetch;
  readonly #login: CatalogLogin;
  /** For the tables that this client has committed to. Those that it only reads are not worth the memory. */
  readonly #responses = new RecentMap<string, TableResponses>(writtenTablesMax);
  #merged: Properties | null = null;

  /** `properties`: those of Iceberg's own client, such as `uri`, `warehouse` and `token`. */
  constructor(properties: Properties, fetch: HttpFetch) {
    assert(properties.uri !== undefined, "the caller names the catalog's uri");
    this.#given = properties;
    this.#url = properties.uri.replace(/\/+$/, "");
    this.#fetch = fetch;
    this.#login = new CatalogLogin(properties, fetch);
  }

  /**
   * Merges three sets of properties, of which the later win: the catalog's defaults, those given to this client, and
   * the catalog's overrides. The catalog is asked once.
   */
  async properties(): Promise<Properties> {
    if (this.#merged !== null) return this.#merged;
    const { warehouse } = this.#given;
    const { defaults, overrides } = await this.#call(
      "GET",
      `config${warehouse ? `?warehouse=${encodeURIComponent(warehouse)}` : ""}`,
    );
    this.#merged = { ...defaults, ...this.#given, ...overrides };
    return this.#merged;
  }

  /**
   * Loads a table's metadata, with a function that returns the storage properties for each of its files. Null if the
   * table does not exist. The catalog may hand out storage credentials for several location prefixes, and a file gets
   * those of the longest prefix that matches.
   */
  async load(name: string): Promise<CatalogTable | null> {
    const body = await this.#call("GET", await this.#tablePath(name), null, [404], this.#responses.get(name));
    if (body.error !== undefined) return null;
    const properties = { ...this.#merged, ...body.config };
    const credentials = (body["storage-credentials"] ?? []).toSorted(
      (one, other) => other.prefix.length - one.prefix.length,
    );
    return {
      metadata: this.#metadataIn(body),
      propertiesFor: (location) => ({
        ...properties,
        ...credentials.find(({ prefix }) => location.startsWith(prefix))?.config,
      }),
    };
  }

  /** Creates the table and its namespaces. It is no error if they exist. */
  async create(name: string, table: NewTable): Promise<void> {
    const levels = name.split(".");
    // 403 is accepted besides 409 (exists already), because a user who may not create namespaces may still create
    // tables in existing ones.
    await this.createNamespace(levels.slice(0, -1), [403, 409]);
    const { error } = await this.#call(
      "POST",
      `${await this.#namespacePath(levels.slice(0, -1))}/tables`,
      { name: levels.at(-1), "stage-create": false, ...table },
      [409],
    );
    // Only the message tells a view from a table that another writer has just created.
    if (error?.message?.startsWith("View with same name"))
      throw new TableProblem(
        `the table ${name} cannot be created, because the catalog has a view of that name; drop the view, or choose another name`,
      );
  }

  /** Resolves with the table's new metadata. Rejects with a CommitConflict if a requirement does not hold. */
  async commit(name: string, commit: Commit): Promise<TableMetadata> {
    // This parser remembers the table's last response, so that only the new snapshots in the next one are parsed.
    const responses = this.#responses.get(name) ?? new TableResponses();
    this.#responses.set(name, responses);
    const body = await this.#call("POST", await this.#tablePath(name), commit, [409], responses);
    if (body.error !== undefined) throw new CommitConflict(body.error.message);
    return this.#metadataIn(body);
  }

  /** Creates the namespace and those above it, unless they exist. `expected`: the statuses that are no failure. */
  async createNamespace(levels: readonly string[], expected: readonly number[] = [409]): Promise<void> {
    for (let depth = 1; depth <= levels.length; depth++)
      await this.#call(
        "POST",
        await this.#namespacePath([]),
        { namespace: levels.slice(0, depth), properties: {} },
        expected,
      );
  }

  /** The catalog refuses this for a namespace that is not empty. */
  async dropNamespace(levels: readonly string[]): Promise<void> {
    await this.#call("DELETE", await this.#namespacePath(levels));
  }

  /** Drops a table together with its files. */
  async drop(name: string): Promise<void> {
    await this.#call("DELETE", `${await this.#tablePath(name)}?purgeRequested=true`);
  }

  /** The names of all tables that the user may see. */
  async tables(namespace: readonly string[] = []): Promise<string[]> {
    const shortNames = namespace.length > 0 ? await this.tablesIn(namespace) : [];
    const names = shortNames.map((name) => [...namespace, name].join("."));
    names.push(
      ...(await sideBySide(await this.#children(namespace), (inner) => this.tables(inner), listingBounds)).flat(),
    );
    return names.sort();
  }

  /** The tables that a writer has committed to. Only Blumfeld's catalog knows them, so any other has none. */
  async writtenTables(writer: string): Promise<string[]> {
    if ((await this.properties())[listsByWriterProperty] === undefined) return [];
    // Somebody may drop a namespace meanwhile, which then had no tables.
    const writtenIn = async (namespace: readonly string[]): Promise<string[]> => {
      const names: string[] = [];
      const path = `${await this.#namespacePath(namespace)}/tables?writer=${encodeURIComponent(writer)}&`;
      for await (const { identifiers = [] } of this.#pages(path, [404]))
        names.push(...identifiers.map(({ name }) => [...namespace, name].join(".")));
      return names;
    };
    return (await sideBySide(await this.namespaces([], [404]), writtenIn, listingBounds)).flat();
  }

  /** The names of the tables that are directly in a namespace, without the namespace in front. */
  async tablesIn(namespace: readonly string[]): Promise<string[]> {
    const names: string[] = [];
    for await (const { identifiers = [] } of this.#pages(`${await this.#namespacePath(namespace)}/tables?`))
      names.push(...identifiers.map(({ name }) => name));
    return names;
  }

  /** The namespaces below `parent`, at all depths. `expected`: the statuses that are no failure. */
  async namespaces(parent: readonly string[] = [], expected: readonly number[] = []): Promise<(readonly string[])[]> {
    const withInner = async (inner: readonly string[]) => [inner, ...(await this.namespaces(inner, expected))];
    return (await sideBySide(await this.#children(parent, expected), withInner, listingBounds)).flat();
  }

  /** The namespaces directly below `parent`. */
  async #children(parent: readonly string[], expected: readonly number[] = []): Promise<(readonly string[])[]> {
    const namespacesPath = await this.#namespacePath([]);
    const listingPath = `${namespacesPath}?${parent.length > 0 ? `parent=${this.#encodedNamespace(parent)}&` : ""}`;
    const children: (readonly string[])[] = [];
    for await (const { namespaces = [] } of this.#pages(listingPath, expected))
      children.push(...namespaces.filter((inner) => inner.length > parent.length));
    return children;
  }

  /** The pages of a listing. `start` is its path, and ends with `?` or `&`. */
  async *#pages(start: string, expected: readonly number[] = []): AsyncGenerator<Body> {
    let token = "";
    do {
      const page = await this.#call("GET", `${start}pageToken=${encodeURIComponent(token)}`, null, expected);
      yield page;
      token = page["next-page-token"] ?? "";
    } while (token !== "");
  }

  /** A namespace's levels as one part of a URL. */
  #encodedNamespace(levels: readonly string[]): string {
    assert(this.#merged !== null, "the catalog's properties are read before a path is made");
    return levels.map(encodeURIComponent).join(this.#merged["namespace-separator"] ?? "%1F");
  }

  async #namespacePath(levels: readonly string[]): Promise<string> {
    return [(await this.properties()).prefix, "namespaces", this.#encodedNamespace(levels)].filter(Boolean).join("/");
  }

  async #tablePath(name: string): Promise<string> {
    const levels = name.split(".");
    return `${await this.#namespacePath(levels.slice(0, -1))}/tables/${encodeURIComponent(levels.at(-1)!)}`;
  }

  get #urlForMessages(): string {
    return `the catalog at ${withoutUrlSecrets(this.#url)}`;
  }

  #metadataIn({ metadata }: Body): TableMetadata {
    if (metadata === undefined)
      throw new LakeUnavailable(`${this.#urlForMessages} responded without the table's metadata`);
    return readMetadata(metadata);
  }

  /**
   * Sends a request, and returns its parsed response. If the login has expired, it is renewed and the request is sent
   * once more. An error with one of the `expected` statuses is returned, but only if a catalog has sent it and not a
   * proxy. Other errors are thrown: as LakeUnavailable if they may be temporary, and otherwise as TableProblem.
   */
  async #call(
    method: string,
    path: string,
    sent: object | null = null,
    expected: readonly number[] = [],
    responses?: TableResponses,
  ): Promise<Body> {
    let response = await this.#send(method, path, sent);
    // Iceberg's REST API uses 419 for a token that has expired.
    if ([401, 419].includes(response.status) && this.#login.isRenewable) {
      this.#login.forgetToken();
      response = await this.#send(method, path, sent);
    }
    const { ok, status } = response;
    if (ok && method === "DELETE") return {};
    let body: Body | null = null;
    try {
      body = (responses === undefined ? parseExact(response.text()) : responses.parse(response.body)) as Body | null;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    if (body !== null && (ok || (expected.includes(status) && body.error))) return body;
    const isTemporary = status >= 429 || status === 408;
    const isRefusedLogin = status === 401 || status === 403;
    // A response without Iceberg's error object probably comes from a proxy, so it is retried, unless it refuses the
    // login.
    const Failure = isTemporary || (!body?.error && !isRefusedLogin) ? LakeUnavailable : TableProblem;
    const reason =
      body?.error?.message?.slice(0, 1000) ??
      "this is not a response of Iceberg's REST API; check the address and the login";
    throw new Failure(`${this.#urlForMessages} responded with ${status}: ${reason}`);
  }

  /**
   * Sends one request with the login's headers, and returns the response whatever its status. A network failure becomes
   * a LakeUnavailable, which callers may retry.
   */
  async #send(method: string, path: string, sent: object | null): Promise<HttpResponse> {
    const url = `${this.#url}/v1/${path}`;
    const body = sent && writeExact(sent);
    const plain = { accept: "application/json", ...(body !== null && { "content-type": "application/json" }) };
    try {
      const headers = await this.#login.headersFor(url, { method, headers: plain, body });
      return await callHttp(url, {
        fetch: this.#fetch,
        method,
        headers,
        body,
        redirect: "manual",
        timeoutMs: callMsMax,
      });
    } catch (cause) {
      throw cause instanceof HttpFailure
        ? new LakeUnavailable(`no response from ${this.#urlForMessages}: ${cause.message}`, { cause })
        : cause;
    }
  }
}
