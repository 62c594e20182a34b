import { ErrorCode } from "@blumfeld/core/protocol";
import { plainCluster, realStateOf, withAuthorizer } from "@blumfeld/testing/support/service/copied-clusters.ts";
import { expect, test, vi } from "vitest";
import { aclKey, type Cluster, errorWithCode } from "../base/index.ts";
import { aclKind } from "./acl-kind.ts";
import { inheritShared, loadAcls, recordShared } from "./index.ts";
import { operatorsOf } from "./operators.ts";
import { aclOf, itemsOf, problemLines, someTopics } from "./test-support/steps.ts";
import { userKind } from "./user-kind.ts";

const authorized = () => plainCluster({ properties: withAuthorizer });
const add = ({ admin }: Cluster, ...lines: string[]) => admin.createAcls(lines.map(aclOf));
const remove = ({ admin }: Cluster, ...lines: string[]) => admin.deleteAcls(lines.map(aclOf));
const listed = async (cluster: Cluster) => Object.keys(await itemsOf(aclKind, cluster)).sort();
const leaver = "allow leaver read topic:pay*";

async function pair() {
  const source = await authorized();
  const target = await authorized();
  return { source, target, ...realStateOf(source, target) };
}

test("ACLs and users that were removed in the standby go at a fail-back, unlike those never copied", async () => {
  const { compare, source, state, sync, target } = await pair();
  await add(source, leaver, "allow boss all cluster");
  const users = ["leaver", "root"].map((name) => ({ name, password: "p", mechanism: "SCRAM-SHA-512" }) as const);
  await source.admin.setUserPasswords(users);
  expect(await compare(/ACLs|users/)).toMatchInlineSnapshot(`
    [
      "problem ACLs: The standby lacks the source's ACLs allow User:boss all cluster:kafka-cluster, allow User:leaver read topic:pay*. [a running standby copies them within seconds]",
      "problem users: The users leaver, root are not copied: password hashes come only from Blumfeld 0.5 or later, over TLS and for an administrator, and a backup of them needs a passphrase. [blum user set NAME]",
    ]
  `);
  await target.admin.setUserPasswords(users);
  await sync();
  expect(await compare(/ACLs|users/)).toMatchInlineSnapshot(`
    [
      "ok ACLs: The standby has the source's ACLs.",
      "ok users: The standby has the source's users, but their passwords cannot be compared.",
    ]
  `);
  await remove(target, leaver, "allow boss all cluster");
  await target.admin.deleteUserPasswords(users);
  const late = "allow late read topic:a";
  await add(source, late);
  const back = realStateOf(target, source);
  await recordShared(back.state, target.id, "acls", [[aclKey(aclOf(late)), "of an earlier switch"]]);
  await inheritShared({ source: target, target: source, state: back.state }, state);
  expect(await back.sync()).toEqual([]);
  expect(await listed(source)).toEqual(["allow User:late read topic:a"]);
  expect(await itemsOf(userKind, source)).toEqual({ root: "" });
});

test("the standby's brokers, administrators and services are not locked out", async () => {
  const { source, sync, target } = await pair();
  const own = ["allow broker cluster-action cluster", "allow ops alter cluster", "allow registry write topic:_schemas"];
  const others = ["allow app all topic:*", "allow viewer read topic:_schemas", "allow viewer describe cluster"];
  await add(target, ...own, ...others, "allow connect create-tokens user:*", "deny guest alter cluster");
  const { all, vital } = await operatorsOf(target);
  expect([...vital].sort()).toEqual(["User:ANONYMOUS", "User:broker", "User:root"]);
  expect([...all].filter((one) => !vital.has(one)).sort()).toEqual(["User:connect", "User:ops", "User:registry"]);
  await add(source, ...own, ...others, "deny broker all cluster", "deny * alter cluster");
  await add(
    source,
    "deny * read topic:a",
    "deny ops read topic:a",
    "deny root read topic:a",
    "allow * describe cluster",
  );
  await sync();
  await remove(source, ...own, ...others);
  await sync();
  expect(await listed(target)).toMatchInlineSnapshot(`
    [
      "allow User:* describe cluster:kafka-cluster",
      "allow User:broker cluster-action cluster:kafka-cluster",
      "allow User:connect create-tokens user:*",
      "allow User:ops alter cluster:kafka-cluster",
      "allow User:registry write topic:_schemas",
      "deny User:* read topic:a",
      "deny User:guest alter cluster:kafka-cluster",
      "deny User:ops read topic:a",
      "deny User:root read topic:a",
    ]
  `);
});

test("with some topics only their ACLs and those of groups are copied, and with --no-acls none", async () => {
  const { source, sync, target } = await pair();
  await add(source, leaver, "allow a read topic:other", "allow a read group:g", "allow a write transactional-id:t");
  await add(source, "allow a describe cluster", "deny a read group:h");
  await sync({ copiesAcls: false });
  expect(await listed(target)).toEqual([]);
  const creating = vi.spyOn(target.admin, "createAcls");
  const deleting = vi.spyOn(target.admin, "deleteAcls");
  await sync({ ...someTopics("pay*"), topics: new Set(["payouts"]) });
  expect(await listed(target)).toMatchInlineSnapshot(`
    [
      "allow User:a read group:g",
      "allow User:a write transactional-id:t",
      "allow User:leaver read topic:pay*",
      "deny User:a read group:h",
    ]
  `);
  await source.admin.deleteAcls([{}]);
  await sync(someTopics("pay*"));
  expect(await listed(target)).toEqual([]);
  expect([creating.mock.calls[0]?.[0][0]?.permission, deleting.mock.calls[0]?.[0][3]?.permission]).toEqual([
    "deny",
    "deny",
  ]);
});

test("an ACL that release 0.4 has copied is removed, unless another source still has it", async () => {
  const { source, state, sync, target } = await pair();
  const acls = [leaver, "allow both read group:g"].map(aclOf);
  await target.admin.createAcls(acls);
  await state.write(
    "acl",
    acls.map((acl) => [`${source.id} ${aclKey(acl)}`, acl]),
  );
  await recordShared(state, "promoted", "acls", [[aclKey(acls[0]!), "x"]]);
  await recordShared(state, "running", "acls", [[aclKey(acls[1]!), "x"]]);
  await state.write(
    "standby",
    [source.id, "running"].map((id) => [id, { topicCount: 1 } as never]),
  );
  await sync();
  expect(await listed(target)).toEqual(["allow User:both read group:g"]);
  expect(state.tables.acl.size).toBe(0);
});

test("ACLs that cannot be read or stored are a problem", async () => {
  const source = await authorized();
  const open = await plainCluster();
  const { sync } = realStateOf(source, open);
  expect([await loadAcls(open, []), await loadAcls(source, [aclOf(leaver)])]).toEqual([[], []]);
  const lines = [...problemLines(await loadAcls(open, [aclOf(leaver)])), ...(await sync())];
  const forbidden = errorWithCode(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "test");
  vi.spyOn(source.admin, "createAcls").mockRejectedValue(forbidden);
  await expect(loadAcls(source, [aclOf("deny a read topic:a")])).rejects.toThrow("topic:a are not restored");
  vi.spyOn(source.admin, "describeAcls").mockRejectedValue(forbidden);
  expect([...lines, ...(await sync())]).toMatchInlineSnapshot(`
    [
      "doubtful acls: The backup has ACLs, but this cluster has no authorizer. Everybody who reaches it can read the topics.",
      "doubtful acls: The source has ACLs, but the standby has no authorizer. Everybody who reaches it can read the copies. [secure the standby, or start the standby with --no-acls]",
      "doubtful acls: This user may not read the source's ACLs, so they are not copied (CLUSTER_AUTHORIZATION_FAILED). [allow the user Describe on the source cluster, or start the standby with --no-acls]",
    ]
  `);
});

test.each(["standby", "restore"])(
  "the journal and the lake's files of a %s are no way around a denial",
  async (way) => {
    const { compare, source, sync, target } = await pair();
    const lines = [
      ...["app", "clerk", "free", "ops"].map((user) => `allow ${user} all topic:*`),
      ...["app", "narrow", "ops"].map((user) => `deny ${user} all topic:_catalog`),
      ...["deny clerk read topic:salaries", "deny free read group:g", "allow ops alter cluster"],
    ];
    await add(source, ...lines);
    expect(await (way === "standby" ? sync() : loadAcls(target, lines.map(aclOf)))).toEqual([]);
    expect((await listed(target)).filter((line) => line.includes("__"))).toEqual([
      "deny User:app all topic:__lake_files",
      "deny User:app all topic:__standby_cut_*",
      "deny User:clerk all topic:__standby_cut_*",
    ]);
    expect(await compare(/ACLs/)).toEqual(["ok ACLs: The standby has the source's ACLs."]);
  },
);
