// Tests who the console takes a request's user to be, for each kind of login.
import { HttpError, type User } from "@blumfeld/service";
import { expect, test } from "vitest";
import { allLogins, cookieOf, idleMsMax, LoginLab, requestWith } from "../login/test-support/login-lab.ts";
import { hasCertificate, isUnauthorized, People, type PeopleOptions, type PersonRequest } from "./people.ts";

const loginNeeded = { status: 401, failure: { code: "LOGIN_NEEDED" } };
const basic = (login: string): string => `Basic ${Buffer.from(login).toString("base64")}`;
const annsHeader = basic("ann:ann-secret");

function setUp(options: Partial<PeopleOptions> = {}) {
  const lab = new LoginLab("/east");
  const people = new People(lab, { ...allLogins, ...options });
  const ended: User[] = [];
  const find = (request: PersonRequest) => people.of(request, (user) => void ended.push(user));
  const logIn = async (): Promise<string> =>
    cookieOf((await people.begin(requestWith(), people.passwordLogin("ann", "ann-secret"))).cookie);
  return { lab, people, ended, find, logIn };
}

test.each([
  [{ authorization: annsHeader }, "ann", annsHeader],
  [{ authorization: `${annsHeader.replace("Basic", "bASIC  ")} ` }, "ann", annsHeader],
  [{ authorization: "bearer ann-token" }, "ann", "Bearer ann-token"],
  [{ certificate: "CN=orders" }, "CN=orders", null],
  [{ certificate: "CN=orders", authorization: annsHeader }, "ann", annsHeader],
  [{ certificate: "CN=orders", authorization: "Digest ann-token" }, "CN=orders", null],
  [{ cookie: "__Host-blumfeld-east=unknown", authorization: annsHeader }, "ann", annsHeader],
])("%j is %s", async (parts, name, passedOn) => {
  const { find, lab } = setUp();
  const request = requestWith(parts);
  const { person, session } = await find(request);
  expect(person?.user).toBe(lab.userNamed(name));
  expect(await person?.authorization()).toBe(passedOn);
  expect(session).toBe(`user ${name}`);
  expect(request.identified).toEqual([lab.userNamed(name)]);
});

test("a password may have colons and line breaks", async () => {
  const { find, lab } = setUp();
  lab.passwords.set("ann", "a:b\nc");
  expect((await find(requestWith({ authorization: basic("ann:a:b\nc") }))).person?.user.name).toBe("ann");
});

test.each([
  [{}, {}],
  [{ authorization: basic("ann:bob-secret") }, {}],
  [{ authorization: basic("ann") }, {}],
  [{ authorization: "Bearer other" }, {}],
  [{ authorization: "Bearer ann-token more" }, {}],
  [{ authorization: basic("ann:wrong"), certificate: "CN=orders" }, {}],
  [{ authorization: annsHeader }, { takesPasswords: false }],
  [{ authorization: "Bearer ann-token" }, { takesTokens: false }],
  [{ certificate: "CN=orders" }, { takesCertificates: false }],
])("%j needs a login in a console with %j", async (parts, options) => {
  const { ended, find } = setUp(options);
  const request = requestWith(parts);
  await expect(find(request)).rejects.toMatchObject(loginNeeded);
  expect([request.identified, ended]).toEqual([[], []]);
});

test("a console without logins ignores the header Authorization, but knows a certificate's user", async () => {
  const { find } = setUp({ isLoginNeeded: false });
  for (const request of [requestWith(), requestWith({ authorization: annsHeader })])
    expect(await find(request)).toEqual({ person: null, session: "" });
  expect((await find(requestWith({ certificate: "CN=orders" }))).person?.user.name).toBe("CN=orders");
});

test("a login begins a session, whose cookie counts before any header", async () => {
  const { find, lab, people } = setUp();
  const first = requestWith();
  const begun = await people.begin(first, people.passwordLogin("bob", "bob-secret"));
  expect(first.identified).toEqual([lab.userNamed("bob")]);
  expect(cookieOf(begun.cookie)).toBe(`__Host-blumfeld-east=${begun.session}`);
  const found = await find(requestWith({ cookie: cookieOf(begun.cookie), authorization: annsHeader }));
  expect([found.person?.user.name, found.session]).toEqual(["bob", begun.session]);
});

test("a wrong password begins no session", async () => {
  const { people } = setUp();
  const beginning = people.begin(requestWith(), people.passwordLogin("ann", "wrong"));
  await expect(beginning).rejects.toMatchObject({ status: 401 });
  expect(people.sessions.hasAny).toBe(false);
});

test("an idle user has to log in again", async () => {
  const { find, lab, logIn } = setUp();
  const request = requestWith({ cookie: await logIn() });
  lab.nowMs += idleMsMax;
  await find(request);
  lab.nowMs += idleMsMax + 1;
  await expect(find(request)).rejects.toMatchObject(loginNeeded);
});

test("a changed password ends the session for good, and the audit log learns whose it was", async () => {
  const { ended, find, lab, logIn } = setUp();
  const request = requestWith({ cookie: await logIn() });
  lab.passwords.set("ann", "changed");
  await expect(find(request)).rejects.toMatchObject(loginNeeded);
  expect([request.identified, ended]).toEqual([["ann"], [lab.userNamed("ann")]]);
  lab.passwords.set("ann", "ann-secret");
  await expect(find(request)).rejects.toMatchObject(loginNeeded);
});

test("a cluster that cannot check a login lets nobody in, and ends no session", async () => {
  const { ended, find, lab, logIn } = setUp();
  const request = requestWith({ cookie: await logIn() });
  lab.outage = new HttpError(503, "no broker responds");
  await expect(find(request)).rejects.toBe(lab.outage);
  lab.outage = null;
  expect([(await find(request)).person?.user.name, ended]).toEqual(["ann", []]);
});

test("a session follows its user when the cluster has checked the login again", async () => {
  const { find, lab, logIn, people } = setUp();
  const request = requestWith({ cookie: await logIn() });
  lab.users.clear();
  await find(request);
  people.sessions.endAllOf(lab.userNamed("ann"));
  await expect(find(request)).rejects.toMatchObject(loginNeeded);
});

test("only the service's own 401 says that a login is invalid", () => {
  const errors = [new HttpError(401, ""), new HttpError(403, ""), Object.assign(new Error(), { status: 401 })];
  expect(errors.map(isUnauthorized)).toEqual([true, false, false]);
});

test.each([
  [undefined, false],
  [true, false],
  [{}, false],
  [{ cert: "PEM" }, true],
  [{ settings: { "ssl.truststore.location": "ca.pem", "ssl.keystore.key.password": "secret" } }, false],
  [{ settings: { "ssl.truststore.location": "ca.pem", "ssl.keystore.location": "own.p12" } }, true],
  [{ settings: { "ssl.keystore.key": "PEM" } }, true],
])("whether the TLS options %j have a certificate: %s", (tls, expected) => {
  expect(hasCertificate(tls)).toBe(expected);
});
