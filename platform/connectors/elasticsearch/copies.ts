// Reads the sink's indices for `blum verify`. It compares the documents as they are stored in `_source`.
import type { Cell, RowsRequest, SinkCopies, TableCopy } from "@blumfeld/connect";
import { isJsonArray, isJsonObject, type Json, JsonNumber, type JsonObject, parseJson } from "@blumfeld/core/json";
import { orNull } from "../compare/cells.ts";
import { jsonCellOf } from "../compare/json-cells.ts";
import { OperationMaker } from "./operation.ts";
import type { SearchSinkOptions } from "./options.ts";
import { SearchClient } from "./search-client.ts";

const pageDocumentsMax = 1000;
/** How long the cluster keeps its view of the index between two pages. */
const keptFor = "2m";
/** A large index needs longer for a refresh than the sink's default allows for a write. */
const silentMsMin = 60_000;
const wanted = "filter_path=_scroll_id,timed_out,_shards,hits.total,hits.hits._id,hits.hits._source";

export function searchCopies(connector: string, { connection, documents }: SearchSinkOptions): SinkCopies {
  const { dataStream, hasClusterIds, isKeyIgnored, keylessId } = documents;
  const silentMsMax = connection.silentMsMax && Math.max(connection.silentMsMax, silentMsMin);
  return {
    namesOf({ isUnwrapped, topic }) {
      if (dataStream !== null || hasClusterIds || (isKeyIgnored(topic) && keylessId !== "key"))
        throw new Error(`${connector} writes a document for each change, so its indices are histories and not copies`);
      if (!isUnwrapped)
        throw new Error(`${connector} writes whole change records; ExtractNewRecordState would make rows of them`);
      return [new OperationMaker(documents).indexOf(topic)];
    },
    open: async (index) => new SearchCopy(new SearchClient({ ...connection, silentMsMax }), index),
  };
}

const memberAt = (json: Json | undefined, ...path: readonly string[]): Json | undefined =>
  path.reduce((inner, name) => (isJsonObject(inner) ? inner.get(name) : undefined), json);

function countAt(json: Json, ...path: readonly string[]): number {
  const count = memberAt(json, ...path);
  return count instanceof JsonNumber ? Number(count.text) : Number.NaN;
}

class SearchCopy implements TableCopy {
  readonly #client: SearchClient;
  readonly #index: string;
  /** The cluster's view of the index, while a reading has one. */
  #scrollId: Json | undefined;

  constructor(client: SearchClient, index: string) {
    this.#client = client;
    this.#index = index;
  }

  /** A field that a document lacks counts as NULL. */
  async skipped(): Promise<ReadonlyMap<string, string>> {
    return new Map();
  }

  async read({ columns, onRow, signal }: RowsRequest): Promise<void> {
    const cellsOf = columns.map(({ exactSchema, schema }) => orNull(jsonCellOf(exactSchema, schema)));
    let document: JsonObject = new Map();
    const cell = (at: number): Cell => cellsOf[at]!(document.get(columns[at]!.field));
    for await (const hits of this.#pages()) {
      signal.throwIfAborted();
      for (const hit of hits) {
        const source = memberAt(hit, "_source");
        if (!isJsonObject(source))
          throw new Error(`The index ${this.#index} does not store its documents. Enable _source in its mapping.`);
        document = source;
        onRow(cell);
      }
    }
    await this.#endScroll();
  }

  async *#pages(): AsyncGenerator<readonly Json[]> {
    const path = `/${encodeURIComponent(this.#index)}`;
    // A search finds only what a refresh has made visible.
    if ((await this.#ask(`${path}/_refresh`, undefined, true)) === null) return;
    const search = { size: pageDocumentsMax, sort: ["_doc"], track_total_hits: true };
    let page = (await this.#ask(`${path}/_search?scroll=${keptFor}&${wanted}`, search))!;
    const total = countAt(page, "hits", "total", "value");
    for (let count = 0; ;) {
      this.#scrollId = memberAt(page, "_scroll_id");
      const found = memberAt(page, "hits", "hits");
      const hits = isJsonArray(found) ? found : [];
      yield hits;
      count += hits.length;
      if (count === total) return;
      if (hits.length === 0)
        throw new Error(`The index ${this.#index} has returned ${count} of ${total} documents. Compare it again.`);
      page = (await this.#ask(`/_search/scroll?${wanted}`, { scroll: keptFor, scroll_id: this.#scrollId }))!;
    }
  }

  /** Rejects unless all shards have responded. Null if the index does not exist, and `mayBeMissing` allows that. */
  async #ask(path: string, body: object | undefined, mayBeMissing = false): Promise<Json | null> {
    const { status, text } = await this.#client.request("POST", path, body && JSON.stringify(body));
    if (mayBeMissing && status === 404 && text.includes("index_not_found_exception")) return null;
    const response = status === 200 && text.trimStart().startsWith("{") ? parseJson(text) : null;
    if (response === null)
      throw new Error(
        `The index ${this.#index} cannot be read: POST ${path.replace(/\?.*/, "")} has the status ${status}: ${text.slice(0, 500)}. The sink's user needs the permissions to refresh and to read it.`,
      );
    if (countAt(response, "_shards", "failed") === 0 && memberAt(response, "timed_out") !== true) return response;
    throw new Error(`Not all shards of the index ${this.#index} have responded. Compare it again when it is healthy.`);
  }

  /** The status does not matter: a view that stays ends by itself. */
  async #endScroll(): Promise<void> {
    const id = this.#scrollId;
    this.#scrollId = undefined;
    if (id !== undefined) await this.#client.request("DELETE", "/_search/scroll", JSON.stringify({ scroll_id: id }));
  }

  async close(): Promise<void> {
    try {
      await this.#endScroll();
    } finally {
      this.#client.close();
    }
  }
}
