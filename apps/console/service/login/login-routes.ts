// Declares the requests with which a page logs in and out: by a password, or at an OpenID provider.
import { type Answer, answer, type HttpRequest, type ServiceContext } from "@blumfeld/service";
import type { LoggedOut, Login } from "../../contract/index.ts";
import { badRequest, ConsoleError, failureBody, httpFailure } from "../base/console-error.ts";
import { notStored } from "../base/lines.ts";
import { isUnauthorized, type People } from "../requests/people.ts";
import { jsonAnswer } from "../requests/router.ts";
import { cookieIn } from "../requests/sessions.ts";
import type { Viewers } from "../requests/viewers.ts";
import { loginNeeded, type SessionOptions, sessionPage } from "../routes/session-page.ts";
import type { Attempt, Provider } from "./provider.ts";
import { isEncrypted, type ProviderOptions } from "./provider-options.ts";

export interface LoginParts {
  readonly people: People;
  readonly viewers: Viewers;
  readonly options: SessionOptions;
  readonly provider: ProviderOptions | null;
}

type Context = Pick<ServiceContext, "basePath" | "clock" | "http" | "logger" | "logInWithToken">;

const callbackPath = "api/oidc/callback";
/** This cookie binds a login to the browser that has begun it. It must come along when the provider sends the browser back. */
const attemptCookie = "__Host-blumfeld-login";
const attemptSecondsMax = 600;

export function declareLogins(context: Context, parts: LoginParts): void {
  const { clock, http } = context;
  const { options, people, viewers } = parts;
  http.route("GET", "/api/session", { isOpen: true }, async (request) => {
    try {
      const { neighbours, view } = await viewers.viewerOf(request);
      return await jsonAnswer(await sessionPage(view, neighbours, options), request.headers);
    } catch (error) {
      if (isUnauthorized(error)) return jsonAnswer(loginNeeded(options, clock.wallMs()), request.headers);
      throw httpFailure(error);
    }
  });
  http.route("POST", "/api/login", { isOpen: true, body: "json" }, async (request) => {
    const { password, user } = (request.body ?? {}) as Login;
    if (typeof user !== "string" || typeof password !== "string")
      throw badRequest("the login lacks a name or a password");
    request.identify(user);
    requireEncryption(request);
    const { cookie, ...found } = await people.begin(request, people.passwordLogin(user, password)).catch((error) => {
      throw isUnauthorized(error)
        ? new ConsoleError("LOGIN_FAILED", "the cluster does not accept this name and password")
        : error;
    });
    const { neighbours, view } = await viewers.viewerFor(found);
    return jsonAnswer(await sessionPage(view, neighbours, options), request.headers, { "set-cookie": cookie });
  });
  http.route("POST", "/api/logout", { isOpen: true, body: "json" }, async (request) => {
    const session = people.sessions.find(request.headers.cookie);
    const cookie = people.sessions.end(request.headers.cookie);
    if (session !== null) request.identify(session.user);
    const providerUrl = (await session?.login.logOut?.(pageUrlOf(request, parts.provider, context.basePath))) ?? null;
    const body: LoggedOut = { ...loginNeeded(options, clock.wallMs()), providerUrl };
    return jsonAnswer(body, request.headers, { "set-cookie": cookie });
  });
  declareProvider(context, parts);
}

function declareProvider(context: Context, { people, provider: options }: LoginParts): void {
  let loading: Promise<Provider> | null = null;
  const provider = (): Promise<Provider> => {
    if (options === null)
      throw new ConsoleError("NOT_FOUND", "no OpenID provider is configured", "set blumfeld.oidc.issuer.url");
    loading ??= import("./provider.ts").then((code) => new code.Provider(options, context));
    return loading;
  };
  context.http.route("POST", "/api/oidc/login", { isOpen: true, isChange: false, body: "json" }, async (request) => {
    requireEncryption(request);
    const { attempt, url } = await (await provider()).begin(
      pageUrlOf(request, options, context.basePath) + callbackPath,
    );
    const { hash } = (request.body ?? {}) as { readonly hash?: unknown };
    const kept = { ...attempt, hash: typeof hash === "string" && hash.length <= 2_000 ? hash : "" };
    const value = Buffer.from(JSON.stringify(kept)).toString("base64url");
    const cookie = `${attemptCookie}=${value}; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age=${attemptSecondsMax}`;
    return jsonAnswer({ url }, request.headers, { "set-cookie": cookie });
  });
  context.http.route("GET", `/${callbackPath}`, { isOpen: true, isChange: true }, async (request) => {
    try {
      const known = await provider();
      const { hash, ...attempt } = attemptIn(request.headers.cookie);
      const url = new URL(`${pageUrlOf(request, options, context.basePath)}${callbackPath}?${request.query}`);
      const { cookie } = await people.begin(request, await known.finish(url, attempt));
      // A browser does not send the session's cookie after a redirect that another site has begun, so a page leads on.
      const next = escaped(`../../${hash.startsWith("#") ? hash : ""}`);
      const html = `<meta http-equiv="refresh" content="0;url=${next}"><p><a href="${next}">Continue</a>`;
      return htmlAnswer(200, html, { "set-cookie": cookie });
    } catch (error) {
      const told = httpFailure(error);
      if (told.status === 500) throw told;
      const reason =
        told instanceof ConsoleError ? told.message : clusterReason(told.status, failureBody(told).message);
      return htmlAnswer(
        told.status,
        `<h1>The login has failed</h1><p>${escaped(reason)}<p><a href="../../">Try again</a>`,
      );
    }
  });
}

const clusterReason = (status: number, message: string): string =>
  `the cluster ${status === 401 ? "does not accept" : "cannot check"} the provider's access token (${message}); ` +
  "the brokers need the mechanism OAUTHBEARER, and the token must be a JWT with the issuer and audience that they expect";

function attemptIn(cookies: string | undefined): Attempt & { readonly hash: string } {
  const text = Buffer.from(cookieIn(cookies, attemptCookie) ?? "", "base64url").toString();
  const problem = new ConsoleError("LOGIN_FAILED", "this browser has not begun a login in the last ten minutes");
  try {
    const { hash, nonce, state, verifier } = JSON.parse(text);
    if ([hash, nonce, state, verifier].every((one) => typeof one === "string")) return { hash, nonce, state, verifier };
  } catch {
    throw problem;
  }
  throw problem;
}

/** The provider accepts only the addresses that are registered with it, so the request's own may be taken. */
function pageUrlOf({ headers, origin }: HttpRequest, options: ProviderOptions | null, basePath = ""): string {
  return (
    options?.pageUrl ??
    `${headers["x-forwarded-proto"] === "https" ? origin.replace(/^http:/, "https:") : origin}${basePath}/`
  );
}

/** The session's cookie works only over encrypted connections, except in a browser on the console's own machine. */
function requireEncryption(request: HttpRequest): void {
  if (isEncrypted(new URL(pageUrlOf(request, null)))) return;
  throw new ConsoleError(
    "LOGIN_FAILED",
    "the console is reached without encryption, so the login would be readable on its way",
    "use https, or a proxy that adds it",
  );
}

const escaped = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);

function htmlAnswer(status: number, html: string, more: Record<string, string> = {}): Answer {
  const headers = {
    ...notStored,
    ...more,
    "content-type": "text/html; charset=utf-8",
    "content-security-policy": "default-src 'none'; frame-ancestors 'none'",
    "referrer-policy": "no-referrer",
  };
  const head = '<!doctype html><html lang="en"><meta name="color-scheme" content="light dark"><title>Blumfeld</title>';
  return answer({ status, headers, body: head + html });
}
