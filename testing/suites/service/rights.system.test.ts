// Tests what every service gets for rights: the platform's ACLs, owners of stored work, deleted users and the audit log.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { defineService, defineServiceSettings, type ServiceContext, startService } from "@blumfeld/service";
import { afterAll, describe, test } from "vitest";
import {
  basicOf,
  passwordOf,
  type SecuredCluster,
  startSecuredCluster,
} from "../../support/service/secured-cluster.ts";

async function startOn(cluster: SecuredCluster, more: Readonly<Record<string, string>> = {}) {
  let context!: ServiceContext<Record<never, never>>;
  const service = defineService({
    name: "things",
    title: "Things",
    port: 0,
    settings: defineServiceSettings({}),
    clusterPrefix: "",
    environmentPrefix: "THINGS_",
    async start(given) {
      context = given;
      given.http.route("DELETE", "/connectors/:name", ({ params, user }) =>
        given.rights.require(user, { operation: "delete", type: "connector", name: params.name }, { owner: "olga" }),
      );
      return { close() {} };
    },
  });
  const options = {
    bootstrapServers: cluster.broker.bootstrap,
    port: 0,
    properties: { ...cluster.serviceProperties(), ...more },
  };
  const running = await startService(service, options);
  const remove = (name: string, authorization: string) =>
    fetch(`${running.url}/connectors/${name}`, { method: "DELETE", headers: { authorization } });
  return {
    ...context,
    running,
    remove,
    logIn: async (name: string) => context.logInWithPassword(name, passwordOf(name)),
  };
}

const cluster = await startSecuredCluster(["alice", "olga", "dora", "carol", "otto", "tess"]);
const things = await startOn(cluster);
afterAll(async () => {
  await things.running.close();
  await cluster.close();
});

describe.concurrent("rights", () => {
  test("an entry gives a right by prefix at once, and one that denies wins, also over the owner", async ({
    expect,
  }) => {
    const statusOf = async (user: string, name: string) => (await things.remove(name, basicOf(user))).status;
    const refusal = await (await things.remove("shop-1", basicOf("alice"))).text();
    expect(refusal).toContain("blum acl add allow User:alice delete connector:shop-1");
    await cluster.add("allow alice delete connector:shop-*", "deny * all connector:shop-core");
    await expect.poll(() => statusOf("alice", "shop-1")).toBe(204);
    const cases = ["alice bank", "alice shop-core", "olga bank", "olga shop-core", "admin shop-core"];
    await things.rights.of(await things.logIn("olga"), 0);
    const statuses = await Promise.all(cases.map((one) => statusOf(...(one.split(" ") as [string, string]))));
    expect(statuses).toEqual([403, 403, 204, 403, 204]);
    await cluster.audited({ service: "things", principal: "User:alice", resourceType: "CONNECTOR", allowed: false });
    await cluster.audited({ principal: "User:olga", method: "DELETE", path: "/connectors/bank", allowed: true });
  });

  test("a failed login is audited with the name that was given, and without the password", async ({ expect }) => {
    await things.remove("x", `Basic ${Buffer.from("mallory:guessed").toString("base64")}`);
    const entry = await cluster.audited({ service: "things", event: "login", user: "mallory", allowed: false });
    expect(JSON.stringify(entry)).not.toContain("guessed");
  });

  test("only administrators change what has no owner, and neither half of their rights is enough", async ({
    expect,
  }) => {
    await cluster.add("allow carol all connector:*", "allow carol alter cluster");
    const carol = await things.logIn("carol");
    const mayChange = async () =>
      (await things.rights.of(carol, 0)).allows(
        { operation: "write", type: "connector", name: "old" },
        { owner: null },
      );
    await expect
      .poll(() => things.rights.allows(carol, { operation: "write", type: "connector", name: "a" }))
      .toBe(true);
    expect(await mayChange()).toBe(false);
    await cluster.add("allow carol alter-configs cluster");
    await expect.poll(mayChange).toBe(true);
  });

  test("an owner's work has the owner's rights on the brokers", async ({ expect }) => {
    await cluster.admin.createTopics(["mine", "theirs"].map((name) => ({ name, partitions: 1 })));
    await cluster.add("allow otto read topic:mine");
    const owner = await things.owners.of(await things.logIn("otto"));
    expect(owner).toEqual({ name: "otto", isScramUser: true });
    const otto = things.owners.userOf(owner);
    await using admin = new Admin(await otto.clientOptions());
    await expect.poll(async () => (await admin.listTopics()).map(({ name }) => name)).toEqual(["mine"]);
    await things.rights.requireTopics(otto, "read", ["mine"]);
    await expect(things.rights.requireTopics(otto, "write", ["mine"])).rejects.toMatchObject({ status: 403 });
    await expect(things.rights.requireTopics(otto, "read", ["theirs"])).rejects.toMatchObject({ status: 403 });
    // Another instance finds the same user in a request that is passed on.
    await things.remove("passed-on", (await otto.authorization())!);
    await cluster.audited({ principal: "User:otto", resource: "passed-on" });
  });

  test("the first user of groups and transactions needs no right to create their internal topics", async ({
    expect,
  }) => {
    await cluster.admin.createTopics([{ name: "tests", partitions: 1 }]);
    await cluster.add(...["topic", "group", "transactional-id"].map((type) => `allow tess all ${type}:tests`));
    await using admin = new Admin(cluster.as("tess"));
    await expect.poll(() => admin.listTopics()).toHaveLength(1);
    await using producer = new Producer({ ...cluster.as("tess"), transactionalId: "tests" });
    await producer.transaction(() => producer.send({ topic: "tests", value: "one" }));
    await using consumer = new Consumer({ ...cluster.as("tess"), groupId: "tests", autoOffsetReset: "earliest" });
    consumer.subscribe(["tests"]);
    expect((await consumer[Symbol.asyncIterator]().next()).value.valueText()).toBe("one");
  });

  test("a deleted user's login, watched work and delegation token end", async ({ expect }) => {
    const dora = await things.logIn("dora");
    const acting = things.owners.userOf(await things.owners.of(dora));
    const ends = [dora, acting].map((user) => new Promise((ended) => things.rights.watch(user, ended)));
    await cluster.deleteUser("dora");
    expect(await Promise.all(ends)).toMatchObject([{ status: 401 }, { status: 401 }]);
    expect((await things.remove("x", basicOf("dora"))).status).toBe(401);
    await expect.poll(() => cluster.admin.describeTokens(["User:dora"])).toEqual([]);
  });

  test("without delegation tokens only an administrator's work runs, as the service", async ({ expect }) => {
    const plain = await startSecuredCluster(["alice"], { "delegation.token.secret.key": null });
    const { logIn, owners, running } = await startOn(plain, { "super.users": "User:CN=root" });
    try {
      expect(await owners.of(await logIn("admin"))).toBeNull();
      await expect(owners.of(await logIn("alice"))).rejects.toThrow("set delegation.token.secret.key on every node");
      // Users with a certificate have no login of their own.
      const adminOf = (name: string) => owners.userOf({ name, isScramUser: false }).admin();
      expect(await (await adminOf("CN=root")).describeAcls()).toEqual([]);
      await expect(adminOf("CN=other")).rejects.toMatchObject({ status: 403 });
    } finally {
      await running.close();
      await plain.close();
    }
  });
});
