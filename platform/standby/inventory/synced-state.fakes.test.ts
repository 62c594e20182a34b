import { expect, test, vi } from "vitest";
import { aclKey, stateTopic } from "../base/index.ts";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { keyTextOf, serveKeys } from "../test-support/fake-services.ts";
import { quotaKind } from "./quota-kind.ts";
import { digestOf, recordShared, sharedWith } from "./shared-items.ts";
import { inheritShared, moveShared } from "./synced-state.ts";
import { aclOf, someTopics, stateOf } from "./test-support/steps.ts";

test(
  "only what was really copied counts as shared, and another source's items stay",
  withFakes(async ({ source, target }) => {
    const { compare, state, sync } = stateOf(source, target);
    const wanted = new Map([
      ["changed", "1"],
      ["removed", "1"],
      ["needed", "1"],
      ["gone", "1"],
      ["equal", "1"],
      ["differs", "1"],
    ]);
    const present = new Map([
      ["equal", "1"],
      ["differs", "2"],
      ["own", "1"],
    ]);
    vi.spyOn(quotaKind, "read").mockImplementation(async (cluster) => new Map(cluster === source ? wanted : present));
    vi.spyOn(quotaKind, "nameOf").mockImplementation(String);
    const write = vi.spyOn(quotaKind, "write").mockImplementation(async (_, changes) => {
      for (const { key, value } of changes)
        if (value === null) present.delete(key);
        else present.set(key, value);
      return new Map();
    });
    const shared = () =>
      [...sharedWith(state, "east", "quotas")]
        .map(([key, digest]) => (digest === digestOf("1") ? key : `${key}!`))
        .sort()
        .join(" ");
    expect([await sync(someTopics("a")), shared(), await sync(), shared()]).toEqual([
      [],
      "",
      [],
      "changed equal gone needed removed",
    ]);
    await state.write("standby", [["north", { topicCount: 1 } as never]]);
    await recordShared(state, "north", "quotas", [
      ["needed", "1"],
      ["new", "1"],
    ]);
    for (const key of ["removed", "needed", "gone"]) wanted.delete(key);
    for (const key of ["gone", "equal"]) present.delete(key);
    wanted.set("changed", "2").set("new", "1");
    expect([
      await compare(/./, { isTargetInUse: true }),
      (await compare(/quotas/, someTopics("a")))[0],
    ]).toMatchInlineSnapshot(`
  [
    [
      "ok ACLs: The standby has the source's ACLs.",
      "ok users: The standby has the source's users.",
      "problem quotas: The standby lacks the source's quotas changed, new. [a running standby copies them within seconds]",
      "problem quotas: The standby still has the quotas removed, which the source has removed. [a running standby removes them within seconds]",
      "warning quotas: The quotas equal are not copied: they were changed in the standby after a promotion. [blum quota]",
      "warning quotas: The quotas differs differ in the standby, and are not changed: the cluster has a value of its own. [blum quota]",
      "warning quotas: The quotas needed differ in the standby, and are not changed: the standby has them from another source. [blum quota]",
      "warning quotas: Only the standby has the quotas own. [remove them unless they are meant to apply after a switch]",
    ],
    "warning quotas: The quotas equal, new are not copied: --topics leaves them out. [blum quota]",
  ]
`);
    write.mockImplementationOnce(
      async (_, changes) => new Map(changes.map(({ key }) => [key, target.failure(refusal)])),
    );
    expect([await sync(), shared()]).toEqual([
      [expect.stringContaining("changed, equal, new, removed cannot be copied")],
      "changed removed",
    ]);
    expect([await sync(), shared()]).toEqual([[], "changed! equal new"]);
  }),
);

test(
  "ACLs that cannot be compared are a problem, and a revoked one goes although its topic is no longer copied",
  withFakes(async ({ source, target }) => {
    const { compare, sync } = stateOf(source, target);
    target.faults.acls = "SECURITY_DISABLED";
    expect(await sync()).toEqual([]);
    source.addAcls("allow ana read topic:a", "allow bo read topic:a");
    const lines = await sync();
    for (const cluster of [target, source]) {
      cluster.faults.acls = refusal;
      cluster.stub({ describeQuotas: () => Promise.reject(cluster.failure(refusal)) });
      lines.push(...(await sync()), ...(await compare(/ACLs|quotas/, { copiesAcls: false })));
      cluster.faults = {};
    }
    expect(lines).toMatchInlineSnapshot(`
  [
    "doubtful acls: The source has ACLs, but the standby has no authorizer. Everybody who reaches it can read the copies. [secure the standby, or start the standby with --no-acls]",
    "doubtful acls: This user may not read the standby's ACLs, so they are not copied (TOPIC_AUTHORIZATION_FAILED). [allow the user Describe on the standby cluster, or start the standby with --no-acls]",
    "warning quotas: This user may not read the standby's quotas, so they are not copied (TOPIC_AUTHORIZATION_FAILED). [allow the user Describe and DescribeConfigs on the standby cluster]",
    "doubtful acls: This user may not read the source's ACLs, so they are not copied (TOPIC_AUTHORIZATION_FAILED). [allow the user Describe on the source cluster, or start the standby with --no-acls]",
    "warning quotas: This user may not read the source's quotas, so they are not copied (TOPIC_AUTHORIZATION_FAILED). [allow the user Describe and DescribeConfigs on the source cluster]",
  ]
`);
    expect([await sync(someTopics("b")), target.acls.size, await sync(), target.acls.size]).toEqual([[], 0, [], 2]);
    source.acls.delete([...source.acls.keys()][0]!);
    target.addAcls("allow own read topic:*", "deny own read topic:secret");
    target.takeChanges();
    await sync(someTopics("b"));
    expect([...target.changes, ...(await compare(/ACLs/))]).toMatchInlineSnapshot(`
  [
    "remove-acl User:ana allow a",
    "add-acl User:own deny __standby_cut_",
    "warning ACLs: Only the standby has the ACLs allow User:own read topic:*, deny User:own read topic:secret. [remove them unless they are meant to apply after a switch]",
  ]
`);
  }),
);

test(
  "the drill says whether users, secrets and certificates will work",
  withFakes(async ({ source, target }) => {
    const { compare, sync } = stateOf(source, target);
    const lines: string[][] = [];
    const look = async () => lines.push(await compare(/users|secrets|certificates|SQL/));
    source.add("_sql_jobs");
    source.tables.set("_sql_jobs", [{ key: "job", value: '{"sealed":1,"chain":{"place":"/far"}}' }]);
    for (const cluster of [source, target]) {
      cluster.stub({ describeUsers: async () => [{ name: "app" }] });
      await look();
    }
    serveKeys(source, { "secrets.key": keyTextOf(1), "ca.pem": "" });
    for (const texts of [{}, { "app.password": "" }, { "secrets.key": keyTextOf(1) }]) {
      serveKeys(target, texts);
      await look();
    }
    expect(lines.map((list) => list.map((line) => line.split(":")[0]).join(", "))).toMatchInlineSnapshot(`
  [
    "problem users, warning SQL jobs, warning secrets",
    "ok users, warning SQL jobs, warning secrets",
    "ok users, warning SQL jobs, warning secrets, warning certificates",
    "ok users, warning SQL jobs, problem secrets, warning certificates",
    "ok users, warning SQL jobs, ok secrets, warning certificates",
  ]
`);
    expect([...new Set(lines.flat())]).toMatchInlineSnapshot(`
  [
    "problem users: The users app are not copied: password hashes come only from Blumfeld 0.5 or later, over TLS and for an administrator, and a backup of them needs a passphrase. [blum user set NAME]",
    "warning SQL jobs: The checkpoints of SQL jobs in /far are not copied. A job continues only while that place still has its checkpoint. [let the other cluster's gateways reach it; sql-gateway.checkpoints.retention.ms keeps older ones]",
    "warning secrets: The key of 1 SQL job or catalog with passwords (secrets.key) was not found in the standby. Work that uses them fails without it. [copy that file yourself, or name it with --secrets-key-file; a backup needs a passphrase to keep it (docs/run/secrets.md)]",
    "ok users: The standby has the source's users, but their passwords cannot be compared.",
    "ok users: The standby has the source's users.",
    "warning certificates: Clients with the source's ca.pem do not trust the standby. [give them the standby's]",
    "problem secrets: The key of 1 SQL job or catalog with passwords (secrets.key) was not found in the standby. Work that uses them fails without it. [a running standby copies them within seconds]",
    "ok secrets: The standby has the keys of all secrets.",
  ]
`);
    const hashes = [{ name: "app", salt: "", storedKey: "", serverKey: "" }];
    const written = serveKeys(target, { "ca.pem": "" }, hashes);
    serveKeys(source, { "app.password": "new" });
    await sync();
    serveKeys(source, { "app.password": "new" }, hashes);
    await sync({ isTargetInUse: true });
    expect(written).toEqual([]);
    await sync();
    expect(written).toMatchObject([{ keyFiles: [{ name: "app.password", text: "new" }] }]);
  }),
);

test(
  "at a reversal, the old cluster shares exactly what the promoted one has got from it",
  withFakes(async ({ parts, source, target }) => {
    const old = await parts();
    const promoted = await parts(target, source);
    await recordShared(old.state, "east", "quotas", [
      ["outdated", "1"],
      ["both", "1"],
    ]);
    await recordShared(promoted.state, "west", "quotas", [["both", "2"]]);
    await inheritShared(old, promoted.state);
    expect([...sharedWith(old.state, "east", "quotas")]).toEqual([["both", "2"]]);
  }),
);

test(
  "a new primary takes over the items of its predecessor, unless it has them itself",
  withFakes(async ({ parts }) => {
    const { state } = await parts();
    await recordShared(state, "former", "quotas", [
      ["moved", "1"],
      ["both", "1"],
    ]);
    await recordShared(state, "east", "quotas", [["both", "2"]]);
    await moveShared(state, "former", "east");
    expect(Object.fromEntries(sharedWith(state, "east", "quotas"))).toEqual({ both: "2", moved: "1" });
    expect(sharedWith(state, "former", "quotas").size).toBe(0);
  }),
);

test(
  "a revoked ACL stays only for another running standby",
  withFakes(async ({ source, target }) => {
    const { compare, state, sync } = stateOf(source, target);
    const needed = "allow ana read topic:a";
    source.addAcls(needed, "allow bo read topic:a");
    await sync();
    expect(target.tables.get(stateTopic)).toHaveLength(2);
    for (const id of ["east", "north"]) await state.write("standby", [[id, { topicCount: 1 } as never]]);
    await recordShared(state, "north", "acls", [[aclKey(aclOf(needed)), "digest"]]);
    source.acls.clear();
    expect((await compare(/ACLs/))[0]).toContain("still has the ACLs allow User:bo");
    target.faults["remove-acl"] = refusal;
    await sync();
    target.faults = {};
    await sync();
    expect([[...target.acls.values()], sharedWith(state, "east", "acls").size]).toEqual([[aclOf(needed)], 0]);
  }),
);

test(
  "the drill names a single missing ACL, equal quotas and the source's tokens, but no offsets",
  withFakes(async ({ source, target }) => {
    const { compare } = stateOf(source, target);
    source.addAcls("allow ana read topic:a");
    source.add("a");
    source.commit("g", "a", 0);
    serveKeys(source, {});
    source.stub({ describeTokens: async () => [{ owner: "ana", requester: "ana", issuedMs: 0, expiresMs: 9_000 }] });
    for (const cluster of [source, target])
      cluster.stub({ describeQuotas: async () => [{ entity: { user: "ana" }, values: { producer_byte_rate: 1 } }] });
    const verdicts = async () => (await compare(/./)).map((line) => line.split(":")[0]);
    expect(await verdicts()).toEqual(["problem ACLs", "ok users", "ok quotas", "warning tokens"]);
    target.faults.acls = "SECURITY_DISABLED";
    expect(await verdicts()).toEqual(["warning ACLs", "ok users", "ok quotas", "warning tokens"]);
  }),
);

test(
  "the standby loses the offsets of a deleted group once that has no members there",
  withFakes(async ({ source, target }) => {
    const { sync } = stateOf(source, target);
    source.add("a");
    for (const cluster of [source, target]) cluster.commit("g", "a", 0);
    await sync();
    source.groups.clear();
    target.join("g", "app");
    await sync();
    expect(target.changes).toEqual([]);
    target.group("g").state = "Empty";
    await sync();
    expect(target.changes).toEqual(["forget g"]);
  }),
);
