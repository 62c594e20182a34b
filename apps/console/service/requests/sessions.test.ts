// Tests when the sessions of logged-in users begin and end, with a clock that the tests move.
import { expect, test } from "vitest";
import { cookieOf, idleMsMax, LoginLab } from "../login/test-support/login-lab.ts";
import { cookieIn, Sessions } from "./sessions.ts";

function setUp(basePath?: string) {
  const lab = new LoginLab();
  const sessions = new Sessions(lab, idleMsMax, basePath);
  const begin = (name: string) => {
    const user = lab.userNamed(name);
    return sessions.begin(user, { person: async () => ({ user, authorization: async () => null }) });
  };
  const logIn = (name: string): string => cookieOf(begin(name).cookie);
  const userOf = (cookie: string | undefined) => sessions.find(cookie)?.user.name ?? null;
  return { lab, sessions, begin, logIn, userOf };
}

test("the cookie has 256 random bits, and neither scripts nor other sites get it", () => {
  const { begin, sessions } = setUp();
  const { cookie, id } = begin("ann");
  expect(cookie).toBe(`__Host-blumfeld=${id}; Path=/; Secure; HttpOnly; SameSite=Strict`);
  expect(Buffer.from(id, "base64url")).toHaveLength(32);
  expect(sessions.find(cookieOf(cookie))?.id).toBe(id);
  expect(begin("ann").id).not.toBe(id);
});

test("only a session's own cookie finds it", () => {
  const { logIn, userOf } = setUp();
  const ann = logIn("ann");
  const bob = logIn("bob");
  expect([ann, `theme=dark; ${bob}; other=1`].map(userOf)).toEqual(["ann", "bob"]);
  for (const cookie of [undefined, "", "__Host-blumfeld=", `${ann}x`, `x${ann}`, ann.slice(0, -1)])
    expect(userOf(cookie)).toBeNull();
});

test("each cluster at one address has its own cookie", () => {
  const { logIn, userOf } = setUp("/clusters/east");
  const cookie = logIn("ann");
  expect(cookie).toMatch(/^__Host-blumfeld-clusters-east=/);
  expect([cookie, cookie.replace("-clusters-east", "")].map(userOf)).toEqual(["ann", null]);
});

test("a session expires once it has been idle for longer than the limit, and does not come back", () => {
  const { lab, logIn, userOf } = setUp();
  const ann = logIn("ann");
  const bob = logIn("bob");
  lab.nowMs += idleMsMax;
  expect(userOf(ann)).toBe("ann");
  lab.nowMs += 1;
  expect([bob, bob, ann].map(userOf)).toEqual([null, null, "ann"]);
});

test("each use gives a session its whole idle time again", () => {
  const { lab, logIn, userOf } = setUp();
  const cookie = logIn("ann");
  for (let use = 0; use < 3; use++) {
    lab.nowMs += idleMsMax;
    expect(userOf(cookie)).toBe("ann");
  }
  lab.nowMs += idleMsMax + 1;
  expect(userOf(cookie)).toBeNull();
});

test("somebody is logged in until the last session has expired", () => {
  const { lab, logIn, sessions } = setUp();
  expect(sessions.hasAny).toBe(false);
  logIn("ann");
  lab.nowMs += 10;
  logIn("bob");
  lab.nowMs += idleMsMax;
  expect(sessions.hasAny).toBe(true);
  lab.nowMs += 1;
  expect(sessions.hasAny).toBe(false);
});

test("the 1001st session replaces the one that was unused for longest", () => {
  const { logIn, userOf } = setUp();
  const cookies = Array.from({ length: 1000 }, () => logIn("ann"));
  expect(userOf(cookies[0])).toBe("ann");
  cookies.push(logIn("bob"));
  expect(cookies.filter((cookie) => userOf(cookie) === null)).toEqual([cookies[1]]);
});

test("a logout ends one session, and makes the browser forget its cookie", () => {
  const { logIn, sessions, userOf } = setUp();
  const cookies = [logIn("ann"), logIn("ann")];
  const forget = "__Host-blumfeld=; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=0";
  expect([sessions.end(cookies[0]), sessions.end(undefined)]).toEqual([forget, forget]);
  expect(cookies.map(userOf)).toEqual([null, "ann"]);
});

test("all sessions of a user end together, and no others", () => {
  const { lab, logIn, sessions, userOf } = setUp();
  const cookies = ["ann", "bob", "ann"].map(logIn);
  sessions.endAllOf(lab.userNamed("ann"));
  expect(cookies.map(userOf)).toEqual([null, "bob", null]);
});

test.each([
  ["a=1; b=2", "2"],
  ["a=1;b = x=y ; b=3", "x=y"],
  ["ab=1; bb=2; a=b", null],
  [undefined, null],
])("the cookie b in %j is %j", (cookies, value) => {
  expect(cookieIn(cookies, "b")).toBe(value);
});
