// Sends requests to the nodes of an Elasticsearch or OpenSearch cluster. If a node cannot be reached, the next request goes to the next node.

import { gzipSync } from "node:zlib";
import { failureClassOf, withFailureClass } from "@blumfeld/core/base";
import { callHttp, HttpClient } from "@blumfeld/host/http";
import type { ConnectionOptions } from "./options.ts";

export interface SearchAnswer {
  readonly status: number;
  readonly text: string;
}

export class SearchClient {
  readonly #options: ConnectionOptions;
  readonly #client: HttpClient;
  /** The nodes whose last request has failed for the configuration, such as a certificate. */
  readonly #misconfigured = new Set<URL>();
  #node = 0;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    const { connectMsMax, silentMsMax, tls } = options;
    this.#client = new HttpClient({ tls: () => tls, connectMsMax, silentMsMax });
  }

  /**
   * Sends a request to the Elasticsearch or OpenSearch cluster, and returns the answer whatever its status is. If no answer comes, throws an error that names
   * the node.
   */
  async request(method: string, path: string, text?: string, type = "application/json"): Promise<SearchAnswer> {
    const { authorization, isCompressed, urls } = this.#options;
    const node = urls[this.#node % urls.length]!;
    const isZipped = text !== undefined && isCompressed;
    try {
      const { status, text: received } = await callHttp(`${node.origin}${node.pathname.replace(/\/$/, "")}${path}`, {
        fetch: this.#client.fetch,
        method,
        headers: {
          accept: "application/json",
          ...(authorization === null ? {} : { authorization }),
          ...(text === undefined ? {} : { "content-type": type }),
          ...(isZipped ? { "content-encoding": "gzip" } : {}),
        },
        body: isZipped ? gzipSync(text, { level: 1 }) : (text ?? null),
        timeoutMs: null,
      });
      this.#misconfigured.clear();
      return { status, text: received() };
    } catch (error) {
      this.changeNode();
      if (failureClassOf(error) === "configuration") this.#misconfigured.add(node);
      else this.#misconfigured.delete(node);
      const failure = new Error(`${node.origin} does not respond: ${(error as Error).message}`, { cause: error });
      throw withFailureClass(failure, this.#misconfigured.size === urls.length ? "configuration" : "unavailable");
    }
  }

  /** Sends the next requests to the next node. */
  changeNode(): void {
    this.#node = (this.#node + 1) % this.#options.urls.length;
  }

  close(): void {
    this.#client.close();
  }
}
