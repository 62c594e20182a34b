// The brokers' authorizer judges the entries that teams and roles get.
import { type Acl, type AclOperationName, aclOperations, aclResourceTypes } from "@blumfeld/client";
import { serviceResources } from "@blumfeld/core/security";
import { expect, test } from "vitest";
import { aclsOf } from "../desired/access-changes.ts";
import { exposureFindings } from "../doctor/exposure.ts";
import {
  type AccessChange,
  accessAfter,
  accessIn,
  applyAccessChanges,
  deletingTeam,
  granting,
  protecting,
  protectionNote,
  readAccess,
  revoking,
  settingTeam,
} from "./access-change.ts";
import { newAcl } from "./acl-text.ts";
import { authorizerOf } from "./authorizer-of.ts";
import { stored } from "./platform-access.ts";
import { builtInRoles } from "./role.ts";
import { emptyTeam, type Team } from "./team.ts";
import { AccessAdmin } from "./test-support/access-admin.ts";

class Cluster {
  access = accessIn([], serviceResources);

  apply(change: AccessChange): AccessChange {
    this.access = accessAfter(this.access, change);
    return change;
  }

  setTeam(name: string, more: Partial<Team> = {}): AccessChange {
    return this.apply(settingTeam(this.access, { ...emptyTeam(name), ...more }));
  }

  grant(name: string, user: string, scope: string): void {
    const role = builtInRoles.find((one) => one.name === name);
    expect.assert(role !== undefined);
    this.apply(granting(this.access, role, { role: name, principal: `User:${user}`, scope, host: "*" }));
  }

  revoke(role: string, user: string, scope: string): void {
    this.apply(revoking(this.access, { role, principal: `User:${user}`, scope, host: "*" }));
  }

  allow(user: string, operation: AclOperationName, resource: string): void {
    const acl = newAcl(resource, { principal: `User:${user}`, host: "*", operation, permission: "allow" });
    this.apply({ created: [acl], deleted: [], quotas: [] });
  }

  may(user: string, operation: AclOperationName, resource: string): boolean {
    const [resourceType, resourceName = ""] = resource.split(":") as [Acl["resourceType"], string?];
    const asked = stored({ resourceType, resourceName, patternType: "literal" });
    return authorizerOf(this.access.acls).authorize(
      { principal: `User:${user}`, host: "127.0.0.1" },
      aclOperations[operation],
      aclResourceTypes[asked.resourceType],
      asked.resourceName,
    );
  }

  /** The texts of the doctor's findings that are problems. */
  problems(reported: readonly string[] = []): string[] {
    const topics = ["connect-configs", "audit-log", "orders", ...reported];
    const findings = exposureFindings({ access: this.access, topics, reported, isOpenWithoutAcls: false });
    return findings.filter(({ nextStep }) => nextStep != null).map(({ nextStep, text }) => `${text}: ${nextStep}`);
  }
}

const ana = { members: ["User:ana"] };

test.each([
  ["topic:pay-x.orders", "topic:shop-orders"],
  ["topic:PAY_X_TOTALS", "topic:SHOP_TOTALS"],
  ["group:connect-pay-x-sink", "group:connect-shop-sink"],
  ["group:connect-lake-pay-x-orders", "group:connect-lake-shop-orders"],
  ["transactional-id:connect-cluster-pay-x-source-0", "transactional-id:connect-cluster-connect-cluster"],
  ["topic:_confluent-ksql-default_query_CTAS_PAY_X_A_1-log", "topic:_confluent-ksql-default_query_CTAS_SHOP_1-log"],
  ["group:_confluent-ksql-default_transient_ana.1", "group:_confluent-ksql-default_transient_anabel.1"],
])("a member may use %s, but not %s", (own, other) => {
  const cluster = new Cluster();
  cluster.setTeam("pay-x", ana);
  expect([cluster.may("ana", "delete", own), cluster.may("ana", "describe", other)]).toEqual([true, false]);
});

test("a team is read back from its entries, and leaves none when it is deleted", () => {
  const cluster = new Cluster();
  const team = {
    ...ana,
    prefix: "p",
    hosts: ["db:5432"],
    folders: ["/data/p"],
    reads: ["topic:orders"],
    quotas: { producer_byte_rate: 10 },
  };
  cluster.setTeam("pay", team);
  expect(cluster.access.teams).toEqual([{ ...emptyTeam("pay"), ...team }]);
  expect([cluster.may("ana", "read", "topic:orders"), cluster.may("ana", "write", "topic:orders")]).toEqual([
    true,
    false,
  ]);
  expect(cluster.setTeam("pay", team)).toEqual({ created: [], deleted: [], quotas: [] });
  const { quotas } = cluster.apply(deletingTeam(cluster.access, "pay"));
  expect(quotas).toEqual([{ user: "ana", values: { producer_byte_rate: null } }]);
  expect(cluster.access.acls).toEqual([]);
});

test.each(["pay", "pay-x-eu", "PAY_X", "pay.x", "la", "connect-mine", "csas"])("the prefix %s is refused", (prefix) => {
  const cluster = new Cluster();
  cluster.setTeam("pay-x");
  expect(() => cluster.setTeam("other", { prefix })).toThrow(`the prefix ${prefix} overlaps`);
});

test("a user who leaves one team keeps what another team gives, and the higher quota counts", () => {
  const cluster = new Cluster();
  const shared = { ...ana, reads: ["topic:orders"] };
  cluster.setTeam("red", { ...shared, quotas: { consumer_byte_rate: 9 } });
  expect(cluster.setTeam("blue", { ...shared, quotas: { consumer_byte_rate: 5 } }).quotas).toEqual([]);
  expect(cluster.setTeam("red").quotas).toEqual([{ user: "ana", values: { consumer_byte_rate: 5 } }]);
  expect(["orders", "red", "blue"].map((topic) => cluster.may("ana", "read", `topic:${topic}`))).toEqual([
    true,
    false,
    true,
  ]);
});

test("an entry that was made by hand outlasts a team that has needed it too", () => {
  const cluster = new Cluster();
  cluster.allow("ana", "read", "topic:orders");
  const { acls } = cluster.access;
  cluster.setTeam("red", { ...ana, reads: ["topic:orders"] });
  cluster.setTeam("red", { ...ana, reads: ["topic:orders", "topic:other"] });
  cluster.apply(deletingTeam(cluster.access, "red"));
  expect(cluster.access.acls).toEqual(acls);
});

test.each(builtInRoles.filter(({ name }) => !name.includes("admin")))(
  "the role $name on * does not reach the services' resources, and leaves no entry when it is revoked",
  ({ name }) => {
    const cluster = new Cluster();
    cluster.grant(name, "ana", "*");
    for (const { isReadable, resourceName, resourceType } of serviceResources) {
      const operations = [
        "write",
        "delete",
        "alter",
        "alter-configs",
        ...(isReadable ? [] : ["read" as const]),
      ] as const;
      expect(operations.filter((one) => cluster.may("ana", one, `${resourceType}:${resourceName}`))).toEqual([]);
    }
    expect(cluster.problems()).toEqual([]);
    cluster.revoke(name, "ana", "*");
    expect(cluster.access.acls).toEqual([]);
  },
);

test("a team's prefix does not reach the audit log, and the role admin does", () => {
  const cluster = new Cluster();
  cluster.setTeam("audit", ana);
  expect(["audit-log", "audit-2026"].map((topic) => cluster.may("ana", "read", `topic:${topic}`))).toEqual([
    false,
    true,
  ]);
  cluster.grant("admin", "ana", "*");
  expect(cluster.may("ana", "read", "topic:audit-log")).toBe(true);
});

test("a role for every user is refused if it would reach a service's topic", () => {
  const cluster = new Cluster();
  expect(() => cluster.grant("developer-read", "*", "*")).toThrow("would let every user reach topic:audit-log");
  cluster.grant("developer-read", "*", "public-*");
  expect(cluster.may("ana", "read", "topic:public-news")).toBe(true);
});

test("the doctor names an entry on *, and its repair closes the topics to all but the services", () => {
  const cluster = new Cluster();
  for (const user of ["ana", "registry", "auditor"]) cluster.allow(user, "read", "topic:*");
  cluster.allow("auditor", "read", "topic:audit-log");
  expect(cluster.problems(["my-configs"])[0]).toMatch(
    /^User:ana can read .*connect-configs.*: `blum acl protect topic:my-configs` denies/,
  );
  const renamed = { resourceType: "topic", resourceName: "my-configs", patternType: "literal" } as const;
  cluster.apply(protecting(cluster.access, [renamed], ["User:registry"]));
  const readable = (user: string) =>
    ["connect-configs", "my-configs", "audit-log", "orders"].filter((topic) =>
      cluster.may(user, "read", `topic:${topic}`),
    );
  expect(readable("ana")).toEqual(["orders"]);
  expect(readable("auditor")).toEqual(["audit-log", "orders"]);
  expect(readable("registry")).toHaveLength(4);
});

test("the marker of an entry that was made by hand keeps the form in which clusters have stored it", () => {
  const cluster = new Cluster();
  cluster.allow("ana", "read", "topic:orders");
  expect(cluster.setTeam("red", { ...ana, reads: ["topic:orders"] }).created).toContainEqual({
    resourceType: "user",
    resourceName: "HandMade",
    patternType: "literal",
    principal: 'HandMade:["topic","orders","literal","User:ana","*","read","allow"]',
    host: "*",
    operation: "describe",
    permission: "allow",
  });
});

test("quotas are for users only, and a deleted team leaves the others alone", () => {
  const cluster = new Cluster();
  const values = { request_percentage: 0.5 };
  expect(cluster.setTeam("red", { members: ["User:ana", "Group:ops"], quotas: values }).quotas).toEqual([
    { user: "ana", values },
  ]);
  const { acls } = cluster.access;
  cluster.setTeam("blue", ana);
  cluster.apply(deletingTeam(cluster.access, "blue"));
  expect(cluster.access.acls).toEqual(acls);
});

test("a change writes quotas first and deletes last, and sends no empty request", async () => {
  const cluster = new AccessAdmin();
  await cluster.setTeam("red", ana);
  const next = { members: ["User:ben"], quotas: { producer_byte_rate: 5 } };
  await cluster.setTeam("red", next);
  await cluster.setTeam("red", next);
  expect(cluster.writes).toEqual(["createAcls", "alterQuotas", "createAcls", "deleteAcls"]);
  expect(cluster.teams).toMatchObject([next]);
  expect(cluster.quotas).toEqual([{ entity: { user: "ben" }, values: next.quotas }]);
});

test("the note about protection names the topics, or else whatever is denied", () => {
  const noteOn = (permission: Acl["permission"], ...resources: string[]) => {
    const created = resources.map((one) =>
      newAcl(one, { principal: "User:ana", host: "*", operation: "all", permission }),
    );
    return protectionNote({ created, deleted: [], quotas: [] });
  };
  expect(noteOn("allow", "topic:a")).toBeNull();
  expect(noteOn("deny", "topic:a", "group:b")).toMatch(/: topic:a\.$/);
  expect(noteOn("deny", "group:a", "group:b")).toMatch(/: group:a, group:b\.$/);
});

test("protection never denies every user, because that would lock out the services", () => {
  const cluster = new Cluster();
  cluster.allow("*", "read", "topic:*");
  expect(protecting(cluster.access).created).toEqual([]);
});

test("protection leaves a hand-made entry on a prefix alone", () => {
  const cluster = new Cluster();
  cluster.allow("ana", "read", "topic:audit*");
  expect(protecting(cluster.access).created).toEqual([]);
});

test("a deletion names only the entries that still exist", () => {
  const cluster = new Cluster();
  const { created } = cluster.setTeam("red", ana);
  cluster.apply({ created: [], deleted: created.slice(-1), quotas: [] });
  expect(deletingTeam(cluster.access, "red").deleted).toEqual(created.slice(0, -1));
});

test("setting a team again brings back its members' missing quotas, and no others", async () => {
  const cluster = new AccessAdmin();
  const red = { members: ["User:ana", "User:ben"], quotas: { producer_byte_rate: 5 } };
  await cluster.setTeam("red", red);
  await cluster.setTeam("blue", { ...red, members: ["User:eve"] });
  cluster.quotas = [
    { entity: { user: "ben" }, values: { producer_byte_rate: 9 } },
    { entity: { user: "ana", clientId: "web" }, values: { producer_byte_rate: 9 } },
  ];
  const access = await readAccess(cluster.admin);
  const change = settingTeam(access, { ...emptyTeam("red"), ...red });
  expect(change.quotas).toEqual([{ user: "ana", values: red.quotas }]);
  const after = accessAfter(access, change);
  expect(after.teams.map((team) => settingTeam(after, team).quotas)).toEqual([
    [{ user: "eve", values: red.quotas }],
    [],
  ]);
});

test("changes that are made together leave an ACL as the last one wants it, and a refused one stops", async () => {
  const [passed, dropped, denied, kept] = aclsOf("allow User:ana read,write,alter,describe topic:orders");
  const error = new Error("refused");
  const sent: unknown[] = [];
  const send = async (acls: readonly unknown[]) =>
    sent.push(acls) && acls.map((acl) => ({ error: acl === denied ? error : null }));
  const changes = [
    { created: [], deleted: [passed!, dropped!], quotas: [] },
    { created: [passed!], deleted: [], quotas: [] },
    { created: [denied!], deleted: [kept!], quotas: [] },
  ];
  expect(await applyAccessChanges({ createAcls: send, deleteAcls: send } as never, changes)).toEqual([
    null,
    null,
    error,
  ]);
  expect(sent).toEqual([[passed, denied], [dropped]]);
});
