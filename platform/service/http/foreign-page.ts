// Refuses the requests that a web page of another site makes the user's browser send. Before most of them, the browser asks
// the service whether the page may (CORS). It does not ask if the site's own name resolves to this machine, before a POST
// without a body or with the content type of a form, and before a WebSocket.
import { type IncomingHttpHeaders, isProbePath, type PageGuard } from "@blumfeld/host/http";
import { type Cors, isAllowedPage } from "./cors.ts";
import { HttpError } from "./http-error.ts";

/** The content types that a page may send to another site without permission. */
const typesOfForms = /^\s*(application\/x-www-form-urlencoded|multipart\/form-data|text\/plain)\s*(;|$)/i;

/** Each method returns the error with which a request is refused, or null. */
export class ForeignPages {
  readonly guard: PageGuard;
  readonly #cors: Cors | null;

  constructor(guard: PageGuard, cors: Cors | null) {
    this.guard = guard;
    this.#cors = cors;
  }

  refusalOfHost({ host }: IncomingHttpHeaders, url: string): HttpError | null {
    if (this.guard.acceptsHost(host) || isProbePath(url.split("?", 1)[0]!)) return null;
    const nextStep = "use localhost or an IP address, or list the name in blumfeld.hosts";
    return new HttpError(403, `The service does not respond to the name ${host!.slice(0, 260)}; ${nextStep}`);
  }

  refusalOfPost(headers: IncomingHttpHeaders, contentType: string | undefined): HttpError | null {
    if (this.#isWelcome(headers) || (contentType !== undefined && !typesOfForms.test(contentType))) return null;
    const nextStep = "allow the site with access.control.allow.origin, or send a body of type application/json";
    return new HttpError(415, `A page of ${headers.origin} may not send this request; ${nextStep}`);
  }

  refusalOfSocket(headers: IncomingHttpHeaders): HttpError | null {
    const refusal = this.refusalOfHost(headers, "");
    if (refusal !== null || this.#isWelcome(headers)) return refusal;
    const nextStep = "access.control.allow.origin names the sites that may";
    return new HttpError(403, `Pages of ${headers.origin} may not connect: ${nextStep}`);
  }

  #isWelcome(headers: IncomingHttpHeaders): boolean {
    return this.guard.isOwnPage(headers) || isAllowedPage(this.#cors, headers.origin);
  }
}
