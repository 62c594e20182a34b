// Tests the requests that log a page in and out, by calling their handlers.
import { type Answer, HttpError, type HttpRequest, type ServiceContext } from "@blumfeld/service";
import { expect, onTestFinished, test } from "vitest";
import type { Person } from "../requests/neighbour-fetch.ts";
import { type Found, People, type PersonRequest } from "../requests/people.ts";
import type { Viewers } from "../requests/viewers.ts";
import { declareLogins } from "./login-routes.ts";
import type { ProviderOptions } from "./provider-options.ts";
import { allLogins, cookieOf, LoginLab, requestWith } from "./test-support/login-lab.ts";
import { ProviderDouble } from "./test-support/provider-double.ts";

type Handler = (request: HttpRequest) => Promise<Answer>;
type Sent = { cookie?: string; body?: unknown; origin?: string; proto?: string; query?: string };

const ann = { user: "ann", password: "ann-secret" };
const loginFailed = { status: 401, failure: { code: "LOGIN_FAILED" } };
const jsonOf = ({ body }: Answer) => JSON.parse(String(body));
const setCookieOf = ({ headers }: Answer) => headers["set-cookie"] as string | undefined;

/** A viewer of a cluster that tells nothing, which is enough for the page to learn who is logged in. */
function viewerFor(lab: LoginLab, person: Person | null) {
  const parts = { ...lab, principal: `User:${person?.user.name}`, options: { bootstrapServers: "" } };
  const view = { parts, cluster: { part: async () => ({ error: null, value: null }) } };
  return { view, neighbours: { targets: {} } };
}

function setUp(lab = new LoginLab("/east"), provider: ProviderOptions | null = null) {
  const routes = new Map<string, { options: object; handler: Handler }>();
  const route = (method: string, path: string, options: object, handler: Handler): void =>
    void routes.set(`${method} ${path}`, { options, handler });
  const people = new People(lab, allLogins);
  const viewers = {
    viewerFor: async ({ person }: Found) => viewerFor(lab, person),
    viewerOf: async (request: PersonRequest) => viewerFor(lab, (await people.of(request, () => {})).person),
  } as unknown as Viewers;
  const logins = { hasPassword: true, hasProvider: provider !== null };
  const options = { version: "1", label: null, environment: null, logins, isReadOnly: false, clusters: [] };
  const http = { route } as unknown as ServiceContext["http"];
  declareLogins({ ...lab, http }, { people, viewers, options, provider });
  const identified: string[] = [];
  const send = (name: string, { body, cookie, origin = "https://console.test", proto, query }: Sent = {}) =>
    routes.get(name)!.handler({
      ...requestWith(),
      headers: { cookie, "x-forwarded-proto": proto },
      body,
      origin,
      query: new URLSearchParams(query),
      identify: (user) => void identified.push(typeof user === "string" ? `tried ${user}` : `is ${user.name}`),
    } as Partial<HttpRequest> as HttpRequest);
  const principalOf = async (cookie: string) => jsonOf(await send("GET /api/session", { cookie })).principal;
  return { lab, identified, people, principalOf, routes, send };
}

async function setUpWithProvider(options: Partial<ProviderOptions> = {}) {
  const lab = new LoginLab("/east");
  const double = await ProviderDouble.start(lab);
  onTestFinished(async () => double[Symbol.asyncDispose]());
  const parts = setUp(lab, double.options(options));
  /** Goes to the provider, and returns the request with which the browser comes back. */
  const visitProvider = async (body?: unknown) => {
    const begun = await parts.send("POST /api/oidc/login", { body });
    const callback = double.authorize(jsonOf(begun).url);
    return { begun, callback, cookie: cookieOf(setCookieOf(begun)), query: callback.search };
  };
  const comeBack = (sent: Sent) => parts.send("GET /api/oidc/callback", sent);
  return { ...parts, double, visitProvider, comeBack };
}

test("the routes need no login, and the audit log gets logins and logouts as changes", () => {
  expect(Object.fromEntries([...setUp().routes].map(([name, { options }]) => [name, options]))).toEqual({
    "GET /api/session": { isOpen: true },
    "POST /api/login": { isOpen: true, body: "json" },
    "POST /api/logout": { isOpen: true, body: "json" },
    "POST /api/oidc/login": { isOpen: true, isChange: false, body: "json" },
    "GET /api/oidc/callback": { isOpen: true, isChange: true },
  });
});

test("a password logs a page in until it logs out", async () => {
  const { identified, principalOf, send } = setUp();
  expect(jsonOf(await send("GET /api/session"))).toMatchObject({ isLoginNeeded: true, principal: null, cluster: null });
  const loggedIn = await send("POST /api/login", { body: ann });
  expect(jsonOf(loggedIn)).toMatchObject({ isLoginNeeded: false, principal: "User:ann" });
  const cookie = cookieOf(setCookieOf(loggedIn));
  expect(await principalOf(cookie)).toBe("User:ann");
  for (const _ of ["the session's end", "a session that has ended"]) {
    const loggedOut = await send("POST /api/logout", { cookie });
    expect(jsonOf(loggedOut)).toMatchObject({ isLoginNeeded: true, providerUrl: null });
    expect(setCookieOf(loggedOut)).toContain("Max-Age=0");
    expect(await principalOf(cookie)).toBeNull();
  }
  expect(identified).toEqual(["tried ann", "is ann", "is ann", "is ann"]);
});

test.each([undefined, { user: "ann" }, { password: "x" }, { ...ann, user: ["ann"] }])(
  "%j is no login",
  async (body) => {
    await expect(setUp().send("POST /api/login", { body })).rejects.toMatchObject({ failure: { code: "BAD_REQUEST" } });
  },
);

test("a wrong password is refused, and the audit log gets the name", async () => {
  const { identified, people, send } = setUp();
  await expect(send("POST /api/login", { body: { ...ann, password: "wrong" } })).rejects.toMatchObject(loginFailed);
  expect([identified, people.sessions.hasAny]).toEqual([["tried ann"], false]);
});

test("an unavailable cluster looks neither like a wrong password nor like a logout", async () => {
  const { lab, principalOf, send } = setUp();
  const cookie = cookieOf(setCookieOf(await send("POST /api/login", { body: ann })));
  lab.outage = new HttpError(503, "no broker responds");
  await expect(send("POST /api/login", { body: ann })).rejects.toBe(lab.outage);
  await expect(principalOf(cookie)).rejects.toBe(lab.outage);
});

test("a login needs encryption, by the console or by a proxy, except on the console's own machine", async () => {
  const { people, send } = setUp();
  const origin = "http://console.test";
  for (const name of ["POST /api/login", "POST /api/oidc/login"])
    for (const proto of [{}, { proto: "http" }])
      await expect(send(name, { body: ann, origin, ...proto })).rejects.toThrow("without encryption");
  expect(people.sessions.hasAny).toBe(false);
  for (const sent of [{ origin, proto: "https" }, { origin: "http://localhost:8080" }])
    expect((await send("POST /api/login", { body: ann, ...sent })).status).toBe(200);
});

test("a console without a provider says so", async () => {
  const { send } = setUp();
  await expect(send("POST /api/oidc/login")).rejects.toMatchObject({ failure: { code: "NOT_FOUND" } });
  expect((await send("GET /api/oidc/callback")).status).toBe(404);
});

test.each([
  [null, "https://console.test/east/"],
  ["https://proxy.test/kafka/", "https://proxy.test/kafka/"],
])("with the page's address set to %s, the provider logs in and out at %s", async (pageUrl, expectedUrl) => {
  const { comeBack, double, principalOf, send, visitProvider } = await setUpWithProvider({ pageUrl });
  const visit = await visitProvider();
  expect(setCookieOf(visit.begun)).toMatch(
    /^__Host-blumfeld-login=[\w-]+; Path=\/; Secure; HttpOnly; SameSite=Lax; Max-Age=600$/,
  );
  expect(visit.callback.href.split("?")[0]).toBe(`${expectedUrl}api/oidc/callback`);
  const page = await comeBack(visit);
  expect(page).toMatchObject({ status: 200, body: expect.stringMatching(/^<!doctype html>.*Continue<\/a>$/) });
  expect(page.headers).toMatchObject({
    "cache-control": expect.stringContaining("no-store"),
    "content-security-policy": "default-src 'none'; frame-ancestors 'none'",
    "referrer-policy": "no-referrer",
  });
  const cookie = cookieOf(setCookieOf(page));
  expect(await principalOf(cookie)).toBe("User:ann");
  const { providerUrl } = jsonOf(await send("POST /api/logout", { cookie }));
  expect(new URL(providerUrl).searchParams.get("post_logout_redirect_uri")).toBe(expectedUrl);
  expect(double.requestsTo("/.well-known/openid-configuration")).toHaveLength(1);
});

test("after the login the browser returns to its place in the page, and to no other address", async () => {
  const { comeBack, visitProvider } = await setUpWithProvider();
  const longest = "#".repeat(2_000);
  const places: [hash: unknown, kept: string][] = [
    ["#/topics/\"><b>&'", "#/topics/&#34;&#62;&#60;b&#62;&#38;&#39;"],
    [longest, longest],
    [`${longest}#`, ""],
    ["//other.test", ""],
    [["#/topics"], ""],
  ];
  for (const [hash, kept] of places)
    expect((await comeBack(await visitProvider({ hash }))).body).toContain(
      `url=../../${kept}"><p><a href="../../${kept}">`,
    );
});

test("a login counts only in the browser that began it", async () => {
  const { comeBack, people, visitProvider } = await setUpWithProvider();
  const other = await visitProvider();
  const { query } = await visitProvider();
  const incomplete = Buffer.from(JSON.stringify({ hash: "", nonce: "n", state: "s" })).toString("base64url");
  for (const [cookie, reason] of [
    ["", "this browser has not begun a login"],
    [`__Host-blumfeld-login=${incomplete}`, "this browser has not begun a login"],
    [other.cookie, "the login at the provider has failed"],
  ] as const) {
    const page = await comeBack({ cookie, query });
    expect([page.status, setCookieOf(page)]).toEqual([401, undefined]);
    expect(page.body).toContain(`<p>${reason}`);
  }
  expect(people.sessions.hasAny).toBe(false);
});

test("the page of a failed login says whether the cluster refused the token, and shows no internal error", async () => {
  const { comeBack, lab, visitProvider } = await setUpWithProvider();
  for (const [status, words] of [
    [401, "does not accept"],
    [503, "cannot check"],
  ] as const) {
    lab.outage = new HttpError(status, "<why>");
    const body = expect.stringMatching(`the cluster ${words} the provider&#39;s access token \\(&#60;why&#62;\\); the`);
    expect(await comeBack(await visitProvider())).toMatchObject({ status, body });
  }
  lab.outage = new TypeError("a secret");
  await expect(comeBack(await visitProvider())).rejects.toMatchObject({ status: 500 });
});
