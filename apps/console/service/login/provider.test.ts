// Tests logins by OpenID Connect, and the refreshing and expiry of their tokens, with a clock that the tests move.
import { HttpError } from "@blumfeld/service";
import { expect, onTestFinished, test, vi } from "vitest";
import type { SessionLogin } from "../requests/sessions.ts";
import { type Attempt, Provider } from "./provider.ts";
import type { ProviderOptions } from "./provider-options.ts";
import { LoginLab } from "./test-support/login-lab.ts";
import { ProviderDouble } from "./test-support/provider-double.ts";

const pageUrl = "https://console.test/";
const callbackUrl = `${pageUrl}api/oidc/callback`;
const unavailable = [503, {}] as const;
const unauthorized = { status: 401 };

async function setUp(options: Partial<ProviderOptions> = {}) {
  const lab = new LoginLab();
  const double = await ProviderDouble.start(lab);
  onTestFinished(async () => double[Symbol.asyncDispose]());
  const provider = new Provider(double.options(options), lab);
  const logIn = async (changes: Partial<Attempt> = {}): Promise<SessionLogin> => {
    const { attempt, url } = await provider.begin(callbackUrl);
    return provider.finish(double.authorize(url), { ...attempt, ...changes });
  };
  const headerAfter = async (login: SessionLogin, ms: number): Promise<string | null> => {
    lab.nowMs += ms;
    return (await login.person()).authorization();
  };
  return { lab, double, provider, logIn, headerAfter };
}

test("each attempt has its own secrets, which configured parameters cannot replace", async () => {
  const { double, provider } = await setUp({ parameters: { audience: "kafka", state: "fixed" } });
  const { attempt, url } = await provider.begin(callbackUrl);
  expect(Object.fromEntries(new URL(url).searchParams)).toEqual({
    audience: "kafka",
    client_id: "console",
    response_type: "code",
    redirect_uri: callbackUrl,
    scope: "openid email",
    state: attempt.state,
    nonce: attempt.nonce,
    code_challenge: expect.any(String),
    code_challenge_method: "S256",
  });
  const second = await provider.begin(callbackUrl);
  expect(new Set([...Object.values(attempt), ...Object.values(second.attempt)]).size).toBe(6);
  expect(double.requests).toHaveLength(1);
});

test("the cluster names the user, whose clients always log in with the current token", async () => {
  const { lab, logIn } = await setUp();
  const { user } = await (await logIn()).person();
  expect([user.name, await user.admin(), await user.authorization()]).toEqual(["ann", { actsAs: "ann" }, null]);
  const { clientId, sasl } = await user.clientOptions();
  expect([clientId, sasl?.mechanism]).toEqual(["ann", "OAUTHBEARER"]);
  lab.nowMs += 590_000;
  expect(await (sasl as { token(): Promise<string> }).token()).toBe("access-2");
});

test.each([
  [{ state: "other" }, /failed: invalid response encountered, unexpected "state"/],
  [{ nonce: "other" }, /failed: .*, unexpected ID Token "nonce"/],
  [{ verifier: "other" }, /failed: invalid_grant, the grant is not valid$/],
])("a browser with %j is not logged in", async (changes, message) => {
  const { logIn } = await setUp();
  const failure = { code: "LOGIN_FAILED", message: expect.stringMatching(message) };
  await expect(logIn(changes)).rejects.toMatchObject({ failure });
});

test("a login needs an ID token, and an access token that the cluster accepts", async () => {
  const { double, logIn } = await setUp();
  double.tokenMembers = { id_token: undefined };
  await expect(logIn()).rejects.toMatchObject({ failure: { code: "LOGIN_FAILED" } });
  double.tokenMembers = { access_token: "for another audience" };
  await expect(logIn()).rejects.toStrictEqual(new HttpError(401, "Unauthorized"));
});

test("a provider that is unavailable is asked again at the next login", async () => {
  const { double, logIn } = await setUp();
  double.failure = unavailable;
  const message = expect.stringMatching(/cannot be used: unexpected HTTP response status code$/);
  await expect(logIn()).rejects.toMatchObject({ failure: { code: "SERVICE_AWAY", message } });
  double.failure = null;
  await logIn();
});

test("a provider at an https address cannot send users to an unencrypted one", async () => {
  const issuer = "https://localhost";
  const { provider } = await setUp({ issuer: new URL(issuer) });
  // The double has no certificate, so its discovery document comes without a request.
  const metadata = { issuer, authorization_endpoint: "http://localhost/authorize" };
  const fetching = vi.spyOn(globalThis, "fetch").mockResolvedValue(Response.json(metadata));
  onTestFinished(() => fetching.mockRestore());
  await expect(provider.begin(callbackUrl)).rejects.toThrow("only requests to HTTPS are allowed");
});

const basicHeader = `Basic ${btoa("console:secret")}`;

test.each([
  ["secret", undefined, basicHeader, undefined],
  ["secret", ["client_secret_post", "client_secret_basic"], basicHeader, undefined],
  ["secret", ["client_secret_post"], undefined, "secret"],
  [null, undefined, undefined, undefined],
])("the secret %j goes to a provider that takes %j", async (clientSecret, methods, inHeader, inForm) => {
  const { double, logIn } = await setUp({ clientSecret });
  double.metadata = { token_endpoint_auth_methods_supported: methods };
  await logIn();
  const [request] = double.requestsTo("/token");
  expect([request?.authorization, request?.form.client_secret]).toEqual([inHeader, inForm]);
});

test.each<Record<string, string>>([{}, { resource: "urn:kafka" }])(
  "each request for a token names the resource of %j",
  async (parameters) => {
    const { double, headerAfter, logIn } = await setUp({ parameters });
    await headerAfter(await logIn(), 590_000);
    expect(double.requestsTo("/token").map(({ form }) => form.resource)).toEqual(Array(2).fill(parameters.resource));
  },
);

test.each([
  [600, 540_000],
  [60, 30_000],
])("a token for %i s is refreshed after %i ms, each time with the newest refresh token", async (seconds, refreshMs) => {
  const { double, headerAfter, logIn } = await setUp();
  double.tokenMembers = { expires_in: seconds };
  const login = await logIn();
  expect(await headerAfter(login, refreshMs - 1)).toBe("Bearer access-1");
  // Requests at the same time share a refresh.
  expect(await Promise.all([headerAfter(login, 1), headerAfter(login, 0)])).toEqual(Array(2).fill("Bearer access-2"));
  expect(await headerAfter(login, refreshMs)).toBe("Bearer access-3");
  const sent = double.requestsTo("/token").map(({ form }) => form.refresh_token);
  expect(sent).toEqual([undefined, "refresh-1", "refresh-2"]);
});

test("without a refresh token the login ends with its access token, and without an expiry it lasts", async () => {
  const { double, headerAfter, lab, logIn } = await setUp();
  double.tokenMembers = { expires_in: undefined };
  const lasting = await logIn();
  double.tokenMembers = { refresh_token: undefined };
  const login = await logIn();
  expect(await headerAfter(login, 599_999)).toBe("Bearer access-2");
  await expect(headerAfter(login, 1)).rejects.toMatchObject(unauthorized);
  expect(await headerAfter(lasting, 1e12)).toBe("Bearer access-1");
  expect(lab.logged.warn).toEqual([]);
});

test("a failed refresh is repeated every 5 s while the token lasts, and never after its expiry", async () => {
  const { double, headerAfter, lab, logIn } = await setUp();
  const login = await logIn();
  double.failure = [400, { error: "temporarily_unavailable" }];
  for (const ms of [540_000, 4_999, 1]) expect(await headerAfter(login, ms)).toBe("Bearer access-1");
  expect(lab.logged.warn.map(([fields]) => fields)).toEqual(Array(2).fill({ reason: "temporarily_unavailable" }));
  await expect(headerAfter(login, 55_000)).rejects.toMatchObject(unauthorized);
  double.failure = null;
  const requestCount = double.requests.length;
  await expect(headerAfter(login, 5_000)).rejects.toMatchObject(unauthorized);
  expect(double.requests).toHaveLength(requestCount);
});

test("a login that the provider has withdrawn ends at the next refresh", async () => {
  const { double, headerAfter, logIn } = await setUp();
  const login = await logIn();
  double.failure = [400, { error: "invalid_grant" }];
  await expect(headerAfter(login, 540_000)).rejects.toMatchObject(unauthorized);
});

test("a login ends if the cluster refuses its token, or maps a new token to another user", async () => {
  const { double, lab, logIn } = await setUp();
  const refused = await logIn();
  const renamed = await logIn();
  lab.tokens.delete("access-1");
  await expect(refused.person()).rejects.toMatchObject(unauthorized);
  double.userName = "bob";
  lab.nowMs += 540_000;
  await expect(renamed.person()).rejects.toMatchObject(unauthorized);
});

test("a logout ends the login, revokes the token of a refresh in flight, and leads to the provider", async () => {
  const { double, headerAfter, logIn } = await setUp();
  const login = await logIn();
  const refreshing = headerAfter(login, 540_000).catch((error: unknown) => error);
  const url = new URL((await login.logOut?.(pageUrl)) ?? "");
  expect(await refreshing).toMatchObject(unauthorized);
  expect(double.requestsTo("/revoke")).toMatchObject([{ form: { token: "refresh-2" } }]);
  expect([url.pathname, url.searchParams.get("post_logout_redirect_uri")]).toEqual(["/logout", pageUrl]);
  expect(url.searchParams.get("id_token_hint")).toMatch(/\.c2ln$/);
});

test("a logout works at a provider that has no endpoints for it", async () => {
  const { double, lab, logIn } = await setUp();
  double.metadata = { revocation_endpoint: undefined, end_session_endpoint: undefined };
  expect([await (await logIn()).logOut?.(pageUrl), lab.logged.warn]).toEqual([null, []]);
});

test("a logout works if the revocation fails, and tries none without a refresh token", async () => {
  const { double, lab, logIn } = await setUp();
  const login = await logIn();
  double.tokenMembers = { refresh_token: undefined };
  const withoutRefreshToken = await logIn();
  double.failure = unavailable;
  for (const each of [login, withoutRefreshToken]) expect(await each.logOut?.(pageUrl)).toContain("/logout?");
  expect(lab.logged.warn).toHaveLength(1);
});
