// Calls the handlers of the REST API without HTTP.
import { type Answer, type Handler, type HttpError, type HttpRequest, httpErrorOf } from "@blumfeld/service";
import { type Backend, declareRoutes, errorBody } from "../api/index.ts";

export interface Exchange {
  readonly status: number;
  /** Reads the body to its end. */
  text(): Promise<string>;
}

export class MemoryApi {
  readonly #handlers = new Map<string, Handler<string, "json">>();

  constructor(backend: Backend) {
    const route = (method: string, path: string, ...rest: unknown[]) =>
      void this.#handlers.set(`${method} ${path}`, rest.at(-1) as never);
    declareRoutes({ route }, backend);
  }

  /** Resolves when the response begins. For the routes whose handlers return an `Answer`. */
  async post(path: string, body: unknown, accept = "*/*"): Promise<Exchange> {
    const request = { body, headers: { accept }, httpVersion: "2.0", signal: new AbortController().signal };
    try {
      const answer = (await this.#handlers.get(`POST ${path}`)!(request as HttpRequest)) as Answer;
      return { status: answer.status, text: () => textOf(answer.body) };
    } catch (error) {
      const told: HttpError = httpErrorOf(error);
      if (told.status === 500 && told.cause !== undefined) throw told.cause;
      return { status: told.status, text: () => textOf(errorBody(told)) };
    }
  }
}

async function textOf(body: unknown): Promise<string> {
  if (typeof body === "string") return body;
  if (!(Symbol.asyncIterator in (body as object))) return JSON.stringify(body);
  let text = "";
  for await (const piece of body as AsyncIterable<string>) text += piece;
  return text;
}
