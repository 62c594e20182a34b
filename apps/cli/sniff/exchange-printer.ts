// Prints requests and their responses, as text or as JSON lines.
import { colors } from "@blumfeld/terminal/colors";
import type { CliIo } from "@blumfeld/terminal/io";
import { OutputSink } from "@blumfeld/terminal/records/streams";
import { shortened } from "./shown-message.ts";

export interface Exchange {
  /** The name of the request's API. Null for messages without a header: tokens of an old SASL login. */
  readonly api: string | null;
  readonly apiKey: number;
  readonly version: number;
  readonly clientId: string | null;
  readonly correlationId: number;
  readonly client: string;
  readonly broker: string;
  readonly atMs: number;
  readonly requestBytes: number;
  /** The request as JSON, or null if it was too large to decode. */
  readonly request: string | null;
}

/** The response to a request, as it is printed. For a request without a response, such as Produce with acks=0, there is null instead of this object. */
export interface Answer {
  readonly ms: number;
  readonly responseBytes: number;
  readonly response: string | null;
}

export interface PrinterOptions {
  readonly isJson: boolean;
  readonly isFull: boolean;
}

const lengthMaxShort = 240;

export class ExchangePrinter {
  readonly #sink: OutputSink;
  readonly #options: PrinterOptions;

  constructor(io: CliIo, options: PrinterOptions) {
    this.#sink = new OutputSink(io);
    this.#options = options;
  }

  /** Returns as much of a message as will be printed, so that the rest does not stay in memory until the response comes. */
  kept(text: string): string {
    const { isFull, isJson } = this.#options;
    return isFull || isJson ? text : shortened(text, lengthMaxShort);
  }

  /** Resolves when the output can take more. */
  flush(): Promise<void> {
    return this.#sink.flush();
  }

  print(exchange: Exchange, answer: Answer | null): void {
    this.#sink.write(this.#options.isJson ? jsonLine(exchange, answer) : this.#text(exchange, answer));
  }

  #text(exchange: Exchange, answer: Answer | null): string {
    const { api, apiKey, atMs, broker, client, clientId, correlationId, request, requestBytes, version } = exchange;
    const name = api ?? `API ${apiKey}`;
    const time = new Date(atMs).toISOString().slice(11, 23);
    const ms = answer === null ? "no response" : `${answer.ms.toFixed(1)} ms`;
    const head = `${time}  ${colors.bold(name)} v${version}  ${clientId ?? "-"}  #${correlationId}  ${ms}  ${colors.dim(`${client} → ${broker}`)}\n`;
    const lines = [`  → ${this.#fields(request, requestBytes)}\n`];
    if (answer !== null) lines.push(`  ← ${this.#fields(answer.response, answer.responseBytes)}\n`);
    return head + lines.join("");
  }

  #fields(text: string | null, bytes: number): string {
    return text ?? colors.dim(`${bytes} bytes`);
  }
}

/** Inserts the request and the response as they are, because they are JSON already and int64 values must stay exact. */
function jsonLine({ request, ...exchange }: Exchange, answer: Answer | null): string {
  const { response = null, ...facts } = answer ?? { ms: null, responseBytes: 0 };
  const head = JSON.stringify({ ...exchange, ...facts });
  return `${head.slice(0, -1)},"request":${request},"response":${response}}\n`;
}
