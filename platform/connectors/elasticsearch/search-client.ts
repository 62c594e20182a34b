// Sends requests to the nodes of an Elasticsearch or OpenSearch cluster. If a node cannot be reached, the next request goes to the next node.
import { gzipSync } from "node:zlib";
import { type HttpAnswer, HttpClient } from "../base/http-client.ts";
import type { ConnectionOptions } from "./options.ts";

export type SearchAnswer = Pick<HttpAnswer, "status" | "text">;

/** A larger answer is not read to its end. An answer to 2000 refused operations has about one megabyte. */
const answerBytesMax = 256 * 1024 * 1024;

export class SearchClient {
  readonly #options: ConnectionOptions;
  readonly #client: HttpClient;
  #node = 0;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#client = new HttpClient(options.tls);
  }

  /**
   * Sends a request to the Elasticsearch or OpenSearch cluster, and returns the answer whatever its status is. If no answer comes, throws an error that names
   * the node.
   */
  async request(method: string, path: string, text?: string, type = "application/json"): Promise<SearchAnswer> {
    const { authorization, connectMsMax, isCompressed, silentMsMax, urls } = this.#options;
    const node = urls[this.#node % urls.length]!;
    const isZipped = text !== undefined && isCompressed;
    try {
      return await this.#client.send({
        method,
        url: `${node.origin}${node.pathname.replace(/\/$/, "")}${path}`,
        headers: {
          accept: "application/json",
          ...(authorization === null ? {} : { authorization }),
          ...(text === undefined ? {} : { "content-type": type }),
          ...(isZipped ? { "content-encoding": "gzip" } : {}),
        },
        body: isZipped ? gzipSync(text, { level: 1 }) : (text ?? null),
        connectMsMax,
        silentMsMax,
        answerBytesMax,
        isWholeNeeded: true,
      });
    } catch (error) {
      this.changeNode();
      throw new Error(`${node.origin} does not respond: ${(error as Error).message}`, { cause: error });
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
