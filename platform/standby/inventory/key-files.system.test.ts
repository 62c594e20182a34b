import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ApiKey } from "@blumfeld/core/protocol";
import { parseKeys } from "@blumfeld/service/key-file";
import {
  connect,
  newFolder,
  plainCluster,
  realStateOf,
  secureCluster,
  store,
} from "@blumfeld/testing/support/service/copied-clusters.ts";
import { expect, test, vi } from "vitest";
import type { Cluster } from "../base/index.ts";
import { loadState, requireKeyFile, saveState } from "./index.ts";
import { itemsOf, problemLines, someTopics } from "./test-support/steps.ts";
import { userKind } from "./user-kind.ts";

const [oldKey, ownKey] = [1, 2].map((byte) => `${Buffer.alloc(32, byte).toString("base64")}\n`) as [string, string];

async function storeSecret(cluster: Cluster): Promise<void> {
  await store(cluster, "_secrets", "pay-db", { key: parseKeys(oldKey)[0]?.id });
  await cluster.refresh();
}

async function production() {
  const old = await secureCluster();
  writeFileSync(join(old.path, "secrets.key"), oldKey);
  await storeSecret(old.cluster);
  await old.cluster.admin.setUserPasswords([{ name: "ana", password: "first" }]);
  return old;
}

test("a secure standby takes users, keys and trust, and keeps its administrator and its own key", async () => {
  const old = await production();
  const next = await secureCluster();
  writeFileSync(join(next.path, "secrets.key"), ownKey.trim());
  const { compare, sync } = realStateOf(old.cluster, next.cluster);
  await old.cluster.admin.setUserPasswords([{ name: "ana", password: "first", mechanism: "SCRAM-SHA-256" }]);
  await sync({ copiesAcls: false, ...someTopics("a") });
  expect(await compare(/users|secrets|cert/)).toMatchInlineSnapshot(`
    [
      "problem users: The standby lacks the source's users ana, app. [a running standby copies them within seconds]",
      "warning users: The users admin differ in the standby, and are not changed: that could lock out the cluster's own administrators, brokers or services. [log in there with that cluster's own password or login file]",
      "problem secrets: The key of the secrets pay-db (secrets.key) was not found in the standby. Work that uses them fails without it. [a running standby copies them within seconds]",
      "warning certificates: Clients with the source's ca.pem do not trust the standby. [give them the standby's]",
    ]
  `);
  expect(await sync()).toEqual([]);
  expect(await compare(/users|secrets|cert/)).toMatchInlineSnapshot(`
    [
      "warning users: The users admin differ in the standby, and are not changed: that could lock out the cluster's own administrators, brokers or services. [log in there with that cluster's own password or login file]",
      "ok secrets: The standby has the keys of all secrets.",
      "ok certificates: Clients with the source's ca.pem trust the standby.",
    ]
  `);
  expect(next.text("secrets.key")).toBe(ownKey + oldKey);
  expect(next.text("broker.pem")).toContain(next.text("ca-cross.pem"));
  expect(next.loginFile("app").sasl).toEqual(old.loginFile("app").sasl);
  await Promise.all([next.logIn("ana", "first"), connect(next.loginFile("app")), connect(next.loginFile("admin"))]);

  const requests = vi.spyOn(next.cluster.admin, "request");
  await sync();
  expect(requests.mock.calls.map(([, key]) => key)).not.toContain(ApiKey.AlterUserScramCredentials);
  expect(requests.mock.settledResults.flatMap(({ value }) => value.keys?.hashes ?? [])).toEqual([]);

  await old.cluster.admin.setUserPasswords([{ name: "ana", password: "second" }]);
  await old.cluster.admin.deleteUserPasswords([{ name: "ana", mechanism: "SCRAM-SHA-256" }]);
  await sync();
  await next.logIn("ana", "second");
  expect(await next.cluster.admin.describeUsers(["ana"])).toEqual(await old.cluster.admin.describeUsers(["ana"]));
});

test("old login files work in a cluster that starts from an encrypted backup's state", async () => {
  const old = await production();
  const { omitted, state } = await saveState(old.cluster, { withKeys: true });
  expect(omitted).toEqual([]);
  const next = await secureCluster(state);
  expect([await itemsOf(userKind, next.cluster), await next.cluster.admin.describeAcls()]).toEqual([{ admin: "" }, []]);
  await storeSecret(next.cluster);
  expect(await loadState(next.cluster, state)).toEqual({ problems: [], remarks: [] });
  for (const user of ["admin", "app"])
    await connect({ ...old.loginFile(user), bootstrapServers: next.bootstrapServers });
  await next.logIn("ana", "first");
  expect((await saveState(next.cluster, { withKeys: true })).state.files).toEqual(state.files);
});

test("hashes and keys stay out of plain backups and connections, and a restore replaces no password", async () => {
  const old = await production();
  const next = await secureCluster();
  const open = await plainCluster();
  await old.cluster.admin.createToken({ owner: "User:ana" });
  await old.cluster.admin.createToken();
  const plain = await saveState(old.cluster, { withKeys: false });
  expect([plain.state.files, plain.state.items.users?.map(([, hash]) => hash)]).toEqual([{}, ["", "", ""]]);
  expect(problemLines(plain.omitted)).toMatchInlineSnapshot(`
    [
      "doubtful users: The users admin, ana, app are not in the backup: password hashes come only from Blumfeld 0.5 or later, over TLS and for an administrator, and a backup of them needs a passphrase. [blum user set NAME]",
      "doubtful secrets-key: The key of the secrets pay-db (secrets.key) was not found in the backup. Work that uses them fails without it. [copy that file yourself, or name it with --secrets-key-file; a backup needs a passphrase to keep it (docs/run/secrets.md)]",
      "doubtful tokens: The delegation tokens of User:admin are valid only in the cluster that has issued them. [create new ones in the other cluster; connectors and jobs do that themselves]",
      "doubtful certificates: The brokers' certificates and the clients' login files are not in the backup. [keep a copy; a backup with a passphrase has those of --secure]",
    ]
  `);
  expect((await loadState(next.cluster, plain.state)).remarks.at(-1)?.text).toMatch(/^The users ana are not restored/);
  const withoutLogins = (await saveState(old.cluster, { withKeys: true, copiesAcls: false })).state;
  expect([withoutLogins.files, withoutLogins.items.users]).toEqual([{ "secrets.key": oldKey }, undefined]);
  expect(withoutLogins.omitted).toMatchObject([{ text: expect.stringContaining("--no-acls") }]);

  const { state } = await saveState(old.cluster, { withKeys: true });
  expect((await loadState(open, state)).remarks.at(-1)?.text).toMatchInlineSnapshot(
    `"The users admin, ana, app are not restored: the cluster takes no password hashes, as the connection has no TLS."`,
  );
  expect(await itemsOf(userKind, open)).toEqual({});
  expect((await loadState(next.cluster, state)).remarks.at(-1)?.text).toMatchInlineSnapshot(
    `"The users admin, app are not restored: the cluster has a value of its own."`,
  );
  await Promise.all([next.logIn("ana", "first"), connect(next.loginFile("app"))]);
});

test.each(["data", "data/node-1/data"])(
  "without TLS, the key goes from a named file to the services of %s",
  async (data) => {
    const folder = newFolder();
    const source = await plainCluster();
    const target = await plainCluster({ storage: "file", dataDirectory: join(folder, data) });
    const named = join(folder, "named.key");
    expect(() => requireKeyFile(named)).toThrow("is missing or has no key");
    writeFileSync(named, oldKey);
    requireKeyFile(named);
    for (const cluster of [source, target]) await storeSecret(cluster);
    await store(source, "_secrets", "deleted", { key: "lost" });
    await store(source, "_secrets", "deleted", null);
    const { compare, sync } = realStateOf(source, target);
    expect(await compare(/secrets/)).toEqual([expect.stringMatching(/^warning secrets: .* secrets pay-db /)]);
    expect(await sync({ keyFiles: { source: named } })).toEqual([]);
    const file = join(folder, "data-services", target.id, "secrets.key");
    expect(readFileSync(file, "utf8")).toBe(oldKey);
    if (process.platform !== "win32") expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await compare(/secrets/)).toEqual(["ok secrets: The standby has the keys of all secrets."]);
    expect((await saveState(target, { withKeys: true })).state.files).toEqual({ "secrets.key": oldKey });
    expect(await sync({ keyFiles: { source: named, target: join(folder, "no", "folder") } })).toEqual([
      expect.stringContaining("doubtful keys: The keys cannot be stored: ENOENT"),
    ]);
    writeFileSync(file, "damaged");
    expect((await saveState(target, { withKeys: true })).omitted).toMatchObject([{ subject: "secrets-key" }]);
  },
);

test("SQL jobs with passwords are named while their key is missing", async () => {
  const cluster = await plainCluster();
  const omitted = async () => {
    await cluster.refresh();
    return (await saveState(cluster, { withKeys: false })).omitted.map(({ text }) => text);
  };
  await store(cluster, "_sql_jobs", "definition/g/1", { sealed: "AA==" });
  await store(cluster, "_sql_jobs", "definition/g/2", { plain: "SELECT 1" });
  for (const _ of [1, 2])
    expect(await omitted()).toEqual([expect.stringContaining("of 1 SQL job or catalog with passwords")]);
  await cluster.admin.deleteTopics(["_sql_jobs"]);
  expect(await omitted()).toEqual([]);
});

test("backup and drill name the places of checkpoints that are not in a topic", async () => {
  const source = await plainCluster();
  await store(source, "_sql_jobs", "job/g/1", { chain: { place: "/shared" } });
  await store(source, "_sql_jobs", "job/g/2", { chain: { place: null } });
  const text = expect.stringContaining("SQL jobs in /shared are not copied");
  expect((await saveState(source, { withKeys: false })).state.omitted).toMatchObject([{ text }]);
  expect(await realStateOf(source, await plainCluster()).compare(/SQL/)).toEqual([text]);
});
