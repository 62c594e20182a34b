// A proxy before the Iceberg catalog that can hold one commit, so that a task is stopped in the middle of it.
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

/** With `response`, the catalog has accepted the commit, and the task does not know that yet. */
export type HeldPart = "request" | "response";

export class SlowCatalog implements AsyncDisposable {
  /** Set while a commit is held. */
  release: (() => void) | null = null;
  readonly #catalogUrl: string;
  readonly #server = createServer((incoming, outgoing) => {
    this.#forward(incoming, outgoing).catch((error: Error) => outgoing.destroy(error));
  });
  #nextHeld: HeldPart | null = null;

  private constructor(catalogUrl: string) {
    this.#catalogUrl = catalogUrl;
  }

  static async start(catalogUrl: string): Promise<SlowCatalog> {
    const catalog = new SlowCatalog(catalogUrl);
    await once(catalog.#server.listen(0, "127.0.0.1"), "listening");
    return catalog;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  holdNextCommit(part: HeldPart): void {
    this.release = null;
    this.#nextHeld = part;
  }

  async #forward(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { headers, method, url } = incoming;
    const body = await buffer(incoming);
    const held = body.includes("add-snapshot") ? this.#nextHeld : null;
    if (held !== null) this.#nextHeld = null;
    if (held === "request") await this.#hold();
    const sent = request(this.#catalogUrl, { path: url, method, headers, agent: false }).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const content = await buffer(response);
    if (held === "response") await this.#hold();
    outgoing.writeHead(response.statusCode!, response.headers).end(content);
  }

  #hold(): Promise<void> {
    return new Promise((resolve) => {
      this.release = resolve;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close().closeAllConnections();
  }
}
