// Creates the indices that do not exist yet, with a mapping that is made from the first record's schema.
import type { SinkRecord } from "@blumfeld/connect";
import { mappingOf } from "./mapping.ts";
import type { DocumentOptions } from "./options.ts";
import type { SearchAnswer, SearchClient } from "./search-client.ts";

export class Indices {
  readonly #client: SearchClient;
  readonly #options: DocumentOptions;
  readonly #known = new Set<string>();

  constructor(client: SearchClient, options: DocumentOptions) {
    this.#client = client;
    this.#options = options;
  }

  isKnown(index: string): boolean {
    return this.#known.has(index);
  }

  /** Called when the cluster says that the index does not exist, because somebody has deleted it. */
  forget(index: string): void {
    this.#known.delete(index);
  }

  /** Creates the index if it does not exist. Returns null if the index exists now, or the cluster's answer if the cluster refuses. */
  async ensure(index: string, record: SinkRecord): Promise<SearchAnswer | null> {
    const path = `/${encodeURIComponent(index)}`;
    const found = await this.#client.request("HEAD", path);
    const { topic, valueSchema } = record;
    const mapping =
      valueSchema === null || this.#options.isSchemaIgnored(topic)
        ? null
        : mappingOf(valueSchema, this.#options.isMapCompact);
    if (found.status === 404) {
      const created = await this.#client.request(
        "PUT",
        path,
        mapping === null ? "{}" : JSON.stringify({ mappings: mapping }),
      );
      // This error means that another task has created the index in the meantime.
      if (!isDone(created) && !created.text.includes("resource_already_exists_exception")) return created;
    } else if (found.status !== 200) {
      // The response to HEAD has no body, which would tell the cluster's refusal from that of a proxy.
      const answer = await this.#client.request("GET", path);
      return answer.status === 200 ? found : answer;
    } else if (mapping !== null && (await this.#hasNoMapping(path))) {
      const answer = await this.#client.request("PUT", `${path}/_mapping`, JSON.stringify(mapping));
      if (!isDone(answer)) return answer;
    }
    this.#known.add(index);
    return null;
  }

  /**
   * Whether the index exists without a mapping, because somebody created it so. Only then does the connector add its mapping: it never changes one that exists.
   */
  async #hasNoMapping(path: string): Promise<boolean> {
    const { status, text } = await this.#client.request("GET", `${path}/_mapping`);
    // A user who may write to an index need not have the permission to see its mapping.
    if (status === 403 && text.includes("security_exception")) return false;
    if (!isDone({ status, text })) throw new Error(`the mapping of ${path} cannot be read: status ${status}`);
    const indices = Object.values(JSON.parse(text) as Record<string, { readonly mappings?: object }>);
    return indices.length === 1 && Object.keys(indices[0]!.mappings ?? {}).length === 0;
  }
}

/** Whether the cluster has done what was asked. A proxy's page may have the status 200 too. */
const isDone = ({ status, text }: SearchAnswer): boolean => status === 200 && /^\s*\{/.test(text);
