// A stand-in for a search cluster, for tests in which the cluster fails: a test puts into `faults` how the next requests are to fail. Otherwise the stand-in
// stores documents, and like a real cluster it refuses a document whose version is not higher than the stored one. What a real cluster answers is tested by
// `npm run check -- compat connect-search`.
import { startHttpServer, type TestServer } from "../http-server.ts";

/** What to do with the next bulk request: refuse it with a status, close the connection, or answer some operations with a status of their own. */
export type Fault =
  { readonly status: number; readonly body?: string } | "close" | { readonly items: Readonly<Record<number, number>> };

interface Action {
  readonly _index: string;
  readonly _id: string;
  readonly version?: number;
}

export class SearchDouble {
  readonly documents = new Map<string, unknown>();
  readonly faults: Fault[] = [];
  /** For each bulk request that was carried out: the ids of its documents. */
  readonly requests: string[][] = [];
  readonly #versions = new Map<string, number>();
  #server!: TestServer;

  private constructor() {}

  static async start(): Promise<SearchDouble> {
    const double = new SearchDouble();
    double.#server = await startHttpServer(async (request, response, body) => {
      if (request.url!.includes("/_search?")) return void response.end(JSON.stringify(double.#search(request.url!)));
      if (!request.url!.startsWith("/_bulk")) return void response.end("{}");
      await new Promise((done) => setTimeout(done, 5));
      const fault = double.faults.shift();
      if (fault === "close") request.socket.destroy();
      else if (fault !== undefined && "status" in fault)
        response.writeHead(fault.status).end(fault.body ?? "<html>busy</html>");
      else response.end(JSON.stringify(double.#bulk(body.toString(), fault?.items ?? {})));
    });
    return double;
  }

  get url(): string {
    return this.#server.url;
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#server[Symbol.asyncDispose]();
  }

  /** Answers `/INDEX/_search?q=FIELD:WORD&sort=NUMBER:desc`. */
  #search(path: string): unknown {
    const { pathname, searchParams } = new URL(path, this.url);
    const [field = "", word = ""] = searchParams.get("q")!.split(":");
    const [order = ""] = searchParams.get("sort")!.split(":");
    const found = [...this.documents]
      .filter(([name]) => name.startsWith(`${pathname.split("/")[1]}/`))
      .map(([, document]) => document as Record<string, unknown>)
      .filter((document) => String(document[field]).split(" ").includes(word))
      .sort((one, other) => Number(other[order]) - Number(one[order]));
    return { hits: { hits: found.map((_source) => ({ _source })) } };
  }

  #bulk(body: string, statuses: Readonly<Record<number, number>>): unknown {
    const lines = body.trimEnd().split("\n");
    const items: unknown[] = [];
    const ids: string[] = [];
    for (let at = 0; at < lines.length; at++) {
      const [[kind, action]] = Object.entries(JSON.parse(lines[at]!) as Record<string, Action>) as [[string, Action]];
      const source = kind === "delete" ? null : JSON.parse(lines[++at]!);
      ids.push(action._id);
      const status = statuses[items.length] ?? this.#write(kind, action, source);
      items.push({
        [kind]: { status, ...(status < 300 ? {} : { error: { type: `error_${status}`, reason: "by script" } }) },
      });
    }
    this.requests.push(ids);
    return { errors: true, items };
  }

  #write(kind: string, { _id, _index, version = 0 }: Action, source: { readonly doc?: object } | null): number {
    const name = `${_index}/${_id}`;
    if (version > 0 && version <= (this.#versions.get(name) ?? 0)) return 409;
    this.#versions.set(name, version);
    if (source === null) this.documents.delete(name);
    else if (kind === "update")
      this.documents.set(name, { ...(this.documents.get(name) as object | undefined), ...source.doc });
    else this.documents.set(name, source);
    return 200;
  }
}
