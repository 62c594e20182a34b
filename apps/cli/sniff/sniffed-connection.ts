// Relays one client's connection to one broker. Bytes pass unchanged in both directions, except for responses that contain brokers' addresses or API versions.
// An exchange is printed when its response has arrived. If one side reads slowly, the other is slowed down too.
import { mebibyte } from "@blumfeld/core/base";
import {
  type Api,
  ApiKey,
  apis,
  decodeRequestHead,
  decodeResponseFrame,
  encodeResponseFrame,
  type ResponseInitOf,
} from "@blumfeld/core/protocol";
import type { ByteStream } from "@blumfeld/host/transport";
import { type Address, addressesIn, mustBeWhole, namesBrokers } from "./addresses.ts";
import type { Exchange, ExchangePrinter } from "./exchange-printer.ts";
import { FrameSplitter, NoFrame, type Piece } from "./frame-splitter.ts";
import { shownRequest, shownResponse } from "./shown-message.ts";

/**
 * The size of the largest frame that is decoded only to print it. Larger frames pass without being decoded, except for the responses in `mustBeWhole`, whose
 * content always has to be changed.
 */
const frameBytesLookedInto = 4 * mebibyte;
/**
 * The maximum size of a request. Kafka's own limit is 100 MiB. If a client uses TLS, its first bytes are read as a size above this maximum, so the connection
 * is refused.
 */
const requestBytesMax = 300 * mebibyte;
const answerBytesMax = 2 * 1024 * 1024 * 1024;
/** The maximum size of a response that must be changed, because such a response has to be in memory as a whole. */
const changedAnswerBytesMax = 100 * mebibyte;
/** The most bytes that all connections together hold. Beyond this, frames pass without being decoded, except for the responses in `mustBeWhole`. */
export const heldBytesMax = 256 * mebibyte;
/** The most requests for which a connection awaits a response. Beyond this, the oldest requests are printed without a response. */
const exchangesOpenMax = 1000;

/** The number of bytes that all connections together hold in memory. */
export interface HeldBytes {
  count: number;
}

export interface SniffedConnectionParts {
  readonly client: ByteStream;
  readonly broker: ByteStream;
  readonly brokerName: string;
  readonly printer: ExchangePrinter;
  readonly isWanted: (apiKey: number) => boolean;
  /** Returns the proxy's address that replaces a broker's address in a response. */
  readonly ownAddressOf: (address: Address, client: ByteStream) => Promise<Address>;
  readonly nowMs: () => number;
  readonly held: HeldBytes;
}

type Direction = "request" | "answer";

interface Open {
  readonly exchange: Exchange;
  readonly api: Api | null;
}

export class SniffedConnection {
  readonly #parts: SniffedConnectionParts;
  readonly #open: Open[] = [];
  /**
   * True after the client has sent a SaslHandshake of version 0, as clients did before Kafka 1.0. Such a client then sends its login tokens without request
   * headers.
   */
  #hasBareTokens = false;
  /** The number of bytes held in memory for each direction, which is at most one frame. */
  readonly #held: Record<Direction, number> = { request: 0, answer: 0 };

  constructor(parts: SniffedConnectionParts) {
    this.#parts = parts;
  }

  /** Ends when either side closes the connection. Rejects with NoFrame if the protocol is not Kafka's. */
  async run(): Promise<void> {
    const { broker, client } = this.#parts;
    const requests = new FrameSplitter(
      requestBytesMax,
      (head, size) => this.#parts.isWanted(head.readInt16BE(4)) && this.#hold("request", size, false),
    );
    const answers = new FrameSplitter(answerBytesMax, (head, size) => {
      const api = this.#openOf(head)?.api ?? null;
      if (api === null || !(this.#parts.isWanted(api.key) || namesBrokers(api.key))) return false;
      return this.#hold("answer", size, mustBeWhole.has(api.key));
    });
    try {
      await Promise.race([
        this.#relay(client, broker, requests, "request"),
        this.#relay(broker, client, answers, "answer"),
      ]);
    } finally {
      // `end` closes a connection only after everything that was written to it has been sent.
      client.end();
      broker.end();
      for (const direction of ["request", "answer"] as const) this.#release(direction);
      for (const { exchange } of this.#open.splice(0)) this.#print(exchange, null);
      await this.#parts.printer.flush();
    }
  }

  /**
   * Decides whether a frame is held in memory until it is complete, so that it can be decoded. Returns true and counts the frame's bytes if so. Returns false
   * if the frame passes without being decoded. `isNeeded`: the frame must be decoded; throws NoFrame if it is too large for that.
   */
  #hold(direction: Direction, sizeBytes: number, isNeeded: boolean): boolean {
    const { held } = this.#parts;
    if (isNeeded && sizeBytes > changedAnswerBytesMax) throw new NoFrame(`a response of ${sizeBytes} bytes`);
    if (!isNeeded && (sizeBytes > frameBytesLookedInto || held.count + sizeBytes > heldBytesMax)) return false;
    this.#held[direction] = sizeBytes;
    held.count += sizeBytes;
    return true;
  }

  #release(direction: Direction): void {
    this.#parts.held.count -= this.#held[direction];
    this.#held[direction] = 0;
  }

  async #relay(from: ByteStream, to: ByteStream, splitter: FrameSplitter, direction: Direction): Promise<void> {
    for await (const chunk of from) {
      for (const piece of splitter.push(chunk)) {
        const passed = piece.kind === "rest" ? [piece.bytes] : await this.#on(direction, piece);
        for (const bytes of passed) await to.send(bytes);
        if (piece.kind === "frame") this.#release(direction);
      }
      // If this command's output is read too slowly, wait until it can take more. That slows down the connection too.
      await this.#parts.printer.flush();
      if (to.isClosed) return;
    }
  }

  #on(direction: Direction, piece: Piece): Promise<readonly Buffer[]> | readonly Buffer[] {
    return direction === "request" ? this.#onRequest(piece) : this.#onAnswer(piece);
  }

  #onRequest(piece: Piece): readonly Buffer[] {
    const { bytes } = piece;
    const [apiKey, version] = bytes.length < 12 ? [-1, -1] : [bytes.readInt16BE(4), bytes.readInt16BE(6)];
    const api = apis.get(apiKey) ?? null;
    const isBareToken = this.#hasBareTokens && (api === null || !api.supports(version, true));
    const size = piece.kind === "passing" ? piece.sizeBytes : bytes.length;
    const common = {
      client: this.#parts.client.remoteName,
      broker: this.#parts.brokerName,
      atMs: this.#parts.nowMs(),
      requestBytes: size,
    };
    const unknown = { ...common, api: null, apiKey, version, clientId: null, correlationId: -1, request: null };
    if (isBareToken || bytes.length < 12) this.#remember({ api: null, exchange: unknown });
    else this.#remember({ api, exchange: { ...unknown, ...this.#read(api, piece), api: api?.name ?? null } });
    if (apiKey === ApiKey.SaslHandshake && version === 0) this.#hasBareTokens = true;
    return [bytes];
  }

  #remember(open: Open): void {
    if (this.#open.length >= exchangesOpenMax) this.#print(this.#open.shift()!.exchange, null);
    this.#open.push(open);
  }

  #read(api: Api | null, { bytes, kind }: Piece): Pick<Exchange, "clientId" | "correlationId" | "request"> {
    const correlationId = bytes.readInt32BE(8);
    if (kind !== "frame" || api === null) return { clientId: null, correlationId, request: null };
    try {
      const head = decodeRequestHead(bytes.subarray(4), true);
      if ("unsupported" in head) return { clientId: head.clientId, correlationId, request: null };
      if (!this.#parts.isWanted(api.key)) return { clientId: head.clientId, correlationId, request: null };
      const request = shownRequest(api, head.version, api.decodeRequest(head.reader, head.version));
      return { clientId: head.clientId, correlationId, request: this.#parts.printer.kept(request) };
    } catch {
      // The request cannot be decoded. The broker gets it all the same, and its response will say what is wrong.
      return { clientId: null, correlationId, request: null };
    }
  }

  /**
   * Finds the request that this response belongs to, by its correlation id. A broker answers in the order of the requests. So an earlier request that has no
   * response yet will never get one, as with acks=0.
   */
  #openOf(head: Buffer): Open | null {
    if (this.#open[0]?.exchange.correlationId === -1) return this.#open[0];
    const id = head.length < 8 ? null : head.readInt32BE(4);
    return this.#open.find(({ exchange }) => exchange.correlationId === id) ?? null;
  }

  async #onAnswer(piece: Piece): Promise<readonly Buffer[]> {
    const { bytes } = piece;
    const open = this.#openOf(bytes);
    if (open === null) return [bytes];
    while (this.#open[0] !== open) this.#print(this.#open.shift()!.exchange, null);
    this.#open.shift();
    const { api, exchange } = open;
    const size = piece.kind === "passing" ? piece.sizeBytes : bytes.length;
    const ms = this.#parts.nowMs() - exchange.atMs;
    const { response, sent } =
      piece.kind === "frame" && api !== null
        ? await this.#answer(api, exchange, bytes)
        : { response: null, sent: [bytes] };
    this.#print(exchange, { ms, responseBytes: size, response });
    return sent;
  }

  async #answer(
    api: Api,
    { correlationId, version }: Exchange,
    bytes: Buffer,
  ): Promise<{ readonly response: string | null; readonly sent: readonly Buffer[] }> {
    const isShown = this.#parts.isWanted(api.key);
    try {
      const message = decodeResponseFrame(api.key, version, bytes.subarray(4));
      const response = isShown ? this.#parts.printer.kept(shownResponse(api, version, message)) : null;
      const addresses = addressesIn(api.key, message);
      for (const address of addresses)
        Object.assign(address, await this.#parts.ownAddressOf(address, this.#parts.client));
      const isChanged = addresses.length > 0 || (api.key === ApiKey.ApiVersions && boundVersions(message));
      const sent = isChanged
        ? encodeResponseFrame(api.key, version, correlationId, message as ResponseInitOf<ApiKey>)
        : [bytes];
      return { response, sent };
    } catch (error) {
      if (mustBeWhole.has(api.key) && api.key !== ApiKey.ApiVersions) throw error;
      return { response: null, sent: [bytes] };
    }
  }

  #print(exchange: Exchange, answer: Parameters<ExchangePrinter["print"]>[1]): void {
    if (this.#parts.isWanted(exchange.apiKey)) this.#parts.printer.print(exchange, answer);
  }
}

/** Limits the versions in an ApiVersions response to those that this program can decode. Returns whether any was changed. */
function boundVersions(message: object): boolean {
  const { apiKeys, errorCode } = message as {
    readonly apiKeys: { readonly apiKey: number; maxVersion: number }[];
    readonly errorCode: number;
  };
  // If the broker does not support the version of the client's ApiVersions request, it answers with an error in version 0, and the client repeats the request.
  // That response stays unchanged.
  if (errorCode !== 0) return false;
  let isChanged = false;
  for (const one of apiKeys) {
    const known = apis.get(one.apiKey);
    if (known === undefined || one.maxVersion <= known.maxVersion) continue;
    one.maxVersion = known.maxVersion;
    isChanged = true;
  }
  return isChanged;
}
