// Tests that each user gets a view of the cluster of their own, and that it ends with the login or with a permission.
import type { Acl, Admin } from "@blumfeld/client";
import { HttpError, type ServiceContext, type User } from "@blumfeld/service";
import { expect, test, vi } from "vitest";
import { TopicRules } from "../decoding/topic-rules.ts";
import { allLogins, cookieOf, idleMsMax, LoginLab, requestWith } from "../login/test-support/login-lab.ts";
import type { Neighbours } from "./neighbours.ts";
import { People } from "./people.ts";
import { type Viewer, Viewers } from "./viewers.ts";

const viewIdleMsMax = 600_000;

/** What the service would call every 10 s, and when the cluster no longer accepts the user. */
interface Watch {
  check(): Promise<unknown>;
  ended(error: HttpError): void;
}

function setUp(isLoginNeeded = true) {
  const lab = new LoginLab();
  const people = new People(lab, { ...allLogins, isLoginNeeded });
  const watches = new Map<string | null, Watch>();
  /** `acls` is null while the cluster does not show them. */
  const cluster: { acls: Acl[] | null } = { acls: [] };
  const admin = {
    async describeAcls({ principal }: Pick<Acl, "principal">) {
      if (cluster.acls === null) throw new Error("CLUSTER_AUTHORIZATION_FAILED");
      return cluster.acls.filter((acl) => acl.principal === principal);
    },
  } as unknown as Admin;
  const rights = {
    watch({ name }: User, ended: Watch["ended"], check: Watch["check"]) {
      watches.set(name, { check, ended });
      return () => void watches.delete(name);
    },
  } as unknown as ServiceContext["rights"];
  const rules = new TopicRules();
  const parts = { ...lab, admin, rights, rules, cluster: { bootstrapServers: "127.0.0.1:9092", clientId: "console" } };
  const viewers = new Viewers(parts, people, (person) => ({ schemas: null, person }) as unknown as Neighbours);
  const viewerOf = (name: string) => viewers.viewerOf(requestWith({ certificate: name }));
  const logIn = async (name: string) => {
    const { cookie } = await people.begin(requestWith(), people.passwordLogin(name, `${name}-secret`));
    return requestWith({ cookie: cookieOf(cookie) });
  };
  const check = (name: string) => watches.get(name)!.check();
  return { lab, admin, check, cluster, logIn, rules, viewerOf, viewers, watches };
}

/** Returns a function that tells what has been closed since. */
function closingsOf({ view }: Viewer): () => string[] {
  const spies = { view: vi.spyOn(view, "close"), client: vi.spyOn(view.admin, "close") };
  return () => Object.entries(spies).flatMap(([name, spy]) => (spy.mock.calls.length > 0 ? [name] : []));
}

function acl(permission: Acl["permission"], resourceName: string, principal = "User:ann"): Acl {
  const resource = { resourceType: "topic", resourceName, patternType: "literal" } as const;
  return { ...resource, principal, host: "*", operation: "read", permission };
}

test("users share no view, client or decoder, and the sessions of one user share all", async () => {
  const { admin, logIn, rules, viewers } = setUp();
  const ann = await viewers.viewerOf(await logIn("ann"));
  const bob = await viewers.viewerOf(await logIn("bob"));
  const annAgain = await viewers.viewerOf(await logIn("ann"));
  for (const [name, viewer] of Object.entries({ ann, bob })) {
    expect(viewer.userName).toBe(name);
    expect(viewer.view.parts).toMatchObject({ principal: `User:${name}`, options: { clientId: name } });
    expect(viewer.neighbours).toMatchObject({ person: { user: { name } } });
    expect(viewer.view.parts.rules).toBe(rules);
    expect(viewer.decoder.rules).toBe(rules);
  }
  expect(new Set([admin, ann.view.admin, bob.view.admin]).size).toBe(3);
  expect(bob.decoder).not.toBe(ann.decoder);
  expect(annAgain.view).toBe(ann.view);
  expect(annAgain.session).not.toBe(ann.session);
  await viewers.close();
});

test("without logins everybody sees the cluster as the console does, whose client stays open", async () => {
  const { admin, viewers } = setUp(false);
  const { userName, view } = await viewers.viewerOf(requestWith());
  expect([userName, view.parts.principal, view.parts.options.clientId]).toEqual([null, null, "console"]);
  expect(view.admin).toBe(admin);
  const close = vi.spyOn(view, "close");
  await viewers.close();
  expect(close).toHaveBeenCalledOnce();
  expect((await viewers.viewerOf(requestWith())).view).not.toBe(view);
});

test("a request whose password is no longer valid ends its user's view", async () => {
  const { lab, logIn, viewers, watches } = setUp();
  const request = await logIn("ann");
  const unused = await logIn("bob");
  const closings = closingsOf(await viewers.viewerOf(request));
  lab.passwords.clear();
  for (const each of [request, unused])
    await expect(viewers.viewerOf(each)).rejects.toMatchObject({ failure: { code: "LOGIN_NEEDED" } });
  expect([closings(), watches.size]).toEqual([["view", "client"], 0]);
});

test("a user whom the cluster no longer accepts loses the view and all sessions without a request", async () => {
  const { logIn, viewers, watches } = setUp();
  const requests = [await logIn("ann"), await logIn("ann")];
  const bobsRequest = await logIn("bob");
  const bob = await viewers.viewerOf(bobsRequest);
  const closings = closingsOf(await viewers.viewerOf(requests[0]!));
  watches.get("ann")!.ended(new HttpError(401, "Unauthorized"));
  expect(closings()).toEqual(["view", "client"]);
  for (const request of requests) await expect(viewers.viewerOf(request)).rejects.toMatchObject({ status: 401 });
  expect((await viewers.viewerOf(bobsRequest)).view).toBe(bob.view);
  await viewers.close();
});

test("each check asks the cluster whether the user's login still counts", async () => {
  const { check, lab, viewerOf, viewers } = setUp();
  await viewerOf("ann");
  lab.userNamed("ann").admin = () => Promise.reject(new HttpError(401, "Unauthorized"));
  await expect(check("ann")).rejects.toMatchObject({ status: 401 });
  await viewers.close();
});

test("a view ends ten minutes after its last use, and the next request gets a new one", async () => {
  const { check, lab, viewerOf, viewers } = setUp();
  const first = await viewerOf("ann");
  const closings = closingsOf(first);
  lab.nowMs += 1_000;
  await viewerOf("ann");
  lab.nowMs += viewIdleMsMax;
  await check("ann");
  expect(closings()).toEqual([]);
  lab.nowMs += 1;
  await check("ann");
  expect(closings()).toEqual(["view", "client"]);
  expect((await viewerOf("ann")).view).not.toBe(first.view);
  await viewers.close();
});

const orders = acl("allow", "orders");
const salaries = acl("deny", "salaries");

test.each([
  ["nothing changes", [orders, salaries], [salaries, orders], true],
  ["a permission is added", [orders], [orders, acl("allow", "prices")], true],
  ["a denial is removed", [orders, salaries], [orders], true],
  ["another user loses a permission", [orders, acl("allow", "orders", "User:bob")], [orders], true],
  ["the ACLs can no longer be read", [orders], null, true],
  ["the ACLs can be read for the first time", null, [salaries], true],
  ["a permission is removed", [orders, acl("allow", "prices")], [orders], false],
  ["a permission is replaced", [orders], [acl("allow", "prices")], false],
  ["everybody loses a permission", [orders, acl("allow", "prices", "User:*")], [orders], false],
  ["a denial is added", [orders], [orders, salaries], false],
])("the caches are dropped only if the user may see less: %s", async (_, before, after, isKept) => {
  const { check, cluster, viewerOf, viewers } = setUp();
  cluster.acls = before;
  const first = await viewerOf("ann");
  const closings = closingsOf(first);
  cluster.acls = after;
  await check("ann");
  const second = await viewerOf("ann");
  expect([second.view === first.view, second.decoder === first.decoder]).toEqual([isKept, isKept]);
  expect(closings()).toEqual(isKept ? [] : ["view"]);
  expect(second.view.parts).toMatchObject({ principal: "User:ann", options: { clientId: "ann" } });
  await check("ann");
  expect((await viewerOf("ann")).view).toBe(second.view);
  await viewers.close();
});

test("a permission counts as lost if it was added later, and if a check could not read the ACLs between", async () => {
  const { check, cluster, lab, viewerOf, viewers } = setUp();
  const { view } = await viewerOf("ann");
  for (const acls of [[orders], null, []]) {
    cluster.acls = acls;
    await check("ann");
  }
  expect((await viewerOf("ann")).view).not.toBe(view);
  expect(lab.logged.debug).toHaveLength(1);
  await viewers.close();
});

test("a check that is overtaken by the end of the view starts no new one", async () => {
  const { check, cluster, viewerOf, viewers } = setUp();
  cluster.acls = [orders];
  const close = vi.spyOn((await viewerOf("ann")).view, "close");
  cluster.acls = [];
  await Promise.all([check("ann"), viewers.close()]);
  expect(close).toHaveBeenCalledOnce();
});

test("the 101st view replaces that of the user who was idle for longest, never the console's own", async () => {
  const { viewerOf, viewers, watches } = setUp(false);
  const own = await viewers.viewerOf(requestWith());
  const names = Array.from({ length: 99 }, (_, index) => `user-${index}`);
  for (const name of [...names, "user-0"]) await viewerOf(name);
  expect(watches.size).toBe(99);
  await viewerOf("last");
  expect(names.filter((name) => !watches.has(name))).toEqual(["user-1"]);
  expect((await viewers.viewerOf(requestWith())).view).toBe(own.view);
  await viewers.close();
  expect(watches.size).toBe(0);
});

test("a client that fails to close is logged", async () => {
  const { lab, viewerOf, watches } = setUp();
  const { admin } = (await viewerOf("ann")).view;
  await admin.close();
  vi.spyOn(admin, "close").mockRejectedValue(new Error("stuck"));
  watches.get("ann")!.ended(new HttpError(401, "Unauthorized"));
  await expect.poll(() => lab.logged.warn, { interval: 1 }).toHaveLength(1);
});

test("the console is idle once it has run for that long, no view was used, and nobody is logged in", async () => {
  const { lab, logIn, viewerOf, viewers } = setUp();
  const isIdleAfter = (ms: number): boolean => {
    lab.nowMs += ms;
    return viewers.isIdle(1_000);
  };
  expect([isIdleAfter(999), isIdleAfter(1)]).toEqual([false, true]);
  await viewerOf("ann");
  lab.nowMs += 5_000;
  await viewerOf("bob");
  expect([isIdleAfter(999), isIdleAfter(1)]).toEqual([false, true]);
  await logIn("ann");
  expect([isIdleAfter(idleMsMax), isIdleAfter(1)]).toEqual([false, true]);
  await viewers.close();
});
