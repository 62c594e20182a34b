// The permissions that docs/reference/operations.md lists suffice, and a user without them is told so.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startBalancer } from "@blumfeld/balancer";
import { runBlum } from "@blumfeld/cli/main.ts";
import { temporaryFolder } from "@blumfeld/cli/test-support/blum-process.ts";
import { Admin, Producer } from "@blumfeld/client";
import { startCluster } from "blumfeld";
import { expect, test } from "vitest";
import { aclOf, passwordOf } from "../../support/service/secured-cluster.ts";

const viewer = ["describe cluster", "read topic:_balancer", "describe group:_balancer"];
const setter = [...viewer, "write topic:_balancer"];
const permissions = {
  service: [
    ...["alter cluster", "alter-configs cluster", "create cluster"],
    ...["describe topic:*", "alter-configs topic:*", "describe group:*"],
    ...["read topic:_balancer", "write topic:_balancer", "read group:_balancer", "write transactional-id:_balancer"],
  ],
  viewer,
  setter,
  drainer: [...setter, "alter cluster", "alter-configs cluster", "describe topic:*"],
  guest: [],
  admin: [],
};
type User = keyof typeof permissions;

const patiently = { timeout: 30_000, interval: 100 };
const jaasOf = (user: User, more = ""): string =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="${passwordOf(user)}"${more};`;
const loginOf = (user: User) => ({
  "security.protocol": "SASL_PLAINTEXT",
  "sasl.mechanism": "PLAIN",
  "sasl.jaas.config": jaasOf(user),
});
const users = Object.keys(permissions).map((user) => ` user_${user}="${passwordOf(user)}"`);
const brokerProperties = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "listener.name.plaintext.plain.sasl.jaas.config": jaasOf("admin", users.join("")),
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  // The brokers reach their controllers without a login.
  "super.users": "User:admin;User:ANONYMOUS",
  "group.initial.rebalance.delay.ms": 0,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
};

/** Returns the exit code, a colon and all output. */
async function blumAs(bootstrap: string, user: User, words: string): Promise<string> {
  const file = join(temporaryFolder(), "login");
  writeFileSync(
    file,
    Object.entries(loginOf(user))
      .map((pair) => pair.join("="))
      .join("\n"),
  );
  const texts: string[] = [];
  const code = await runBlum(words.split(" "), {
    out: (text) => void texts.push(String(text)),
    error: (text) => void texts.push(text),
    input: (async function* () {})(),
    isTerminal: false,
    columnCount: 200,
    environment: { BLUM_BOOTSTRAP: bootstrap, BLUM_COMMAND_CONFIG: file },
    onStopSignal: () => () => {},
    exit: (status) => expect.unreachable(`exit ${status}`),
  });
  return `${code}: ${texts.join("")}`;
}

test("the balancer and its users work with the listed permissions", async () => {
  await using cluster = await startCluster({ brokers: 4, properties: brokerProperties });
  const bootstrapServers = cluster.bootstrap;
  const client = {
    bootstrapServers,
    sasl: { mechanism: "PLAIN", username: "admin", password: passwordOf("admin") },
  } as const;
  await using admin = new Admin(client);
  await using producer = new Producer(client);
  await admin.createAcls(
    Object.entries(permissions).flatMap(([user, own]) => own.map((one) => aclOf(`allow ${user} ${one}`))),
  );
  await admin.createTopic({ name: "orders", assignments: Array.from({ length: 6 }, () => [1]) });
  await producer.send({ topic: "orders", value: "one" });
  const properties = { ...loginOf("service"), mode: "advise", "interval.ms": 200 };
  await using _balancer = await startBalancer({ bootstrapServers, port: 0, properties });
  const blum = (user: User, words: string) => blumAs(bootstrapServers, user, words);
  const holders = async () =>
    (await admin.describeTopics(["orders"]))[0]!.partitions.flatMap(({ replicas }) => replicas);

  await expect.poll(() => blum("viewer", "cluster moves"), patiently).toMatch(/^0: .*Advised: .*orders/s);
  for (const words of ["cluster moves", "cluster drain 1", "cluster balance"])
    expect(await blum("guest", words)).toMatch(/^1: .*Describe permission on the cluster/);
  expect(await blum("guest", "balancer set mode=full")).toMatch(/^1: .*permission to read the topic.*_balancer/s);
  expect(await blum("viewer", "balancer set mode=full")).toMatch(/^1: .*permission/s);
  expect(await blum("setter", "cluster drain 1")).toMatch(/^1: .*permission describe on topic:\*/s);
  expect(await holders()).toEqual([1, 1, 1, 1, 1, 1]);

  // The command makes the moves of the first drain, and the service those of the second.
  expect(await blum("drainer", "cluster drain 1")).toMatch(/^0: .*broker 1 is empty/s);
  await expect.poll(holders, patiently).not.toContain(1);
  expect(await blum("drainer", "cluster drain 1 --cancel")).toMatch(/^0: /);
  expect(await blum("setter", "balancer set mode=safety")).toMatch(/^0: /);
  expect(await blum("drainer", "cluster drain 2")).toMatch(/^0: .*broker 2 is empty/s);
  await expect.poll(holders, patiently).not.toContain(2);
  await expect.poll(() => blum("viewer", "cluster moves"), patiently).toMatch(/Finished:.*orders[^\n]*being drained/s);
});
