// Tests which login a registry gets with the requests that the proxy sends for a user.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ServiceContext, User } from "@blumfeld/service";
import { expect, onTestFinished, test } from "vitest";
import { RegistryAccess } from "./registry-access.ts";

const own = `Basic ${btoa("proxy:secret")}`;
const userWith = (authorization: string | null, sasl?: object) =>
  ({ name: "alice", authorization: async () => authorization, clientOptions: async () => ({ sasl }) }) as User;
const byPassword = userWith(null, { mechanism: "PLAIN", username: "alice", password: "hers" });
const byToken = userWith(null, { mechanism: "OAUTHBEARER", token: async () => "token" });
const byCertificate = userWith("KafkaDelegationToken first");
const owners = {
  of: async () => ({ name: "alice", isScramUser: false }),
  userOf: () => userWith("KafkaDelegationToken second"),
} as ServiceContext["owners"];

test.each([
  ["a password", byPassword, "", "here", [`Basic ${btoa("alice:hers")}`]],
  ["a certificate", byCertificate, "", "here", ["KafkaDelegationToken first"]],
  ["a token that the registry does not take", byToken, "", "here", ["Bearer token", "KafkaDelegationToken second"]],
  ["a password, at Confluent's registry", byPassword, "0a1b2c", "here", [own]],
  ["a password, at another cluster's registry", byPassword, "", "elsewhere", [own]],
])("the logins for a user with %s", async (_, user, commitId, clusterId, expected) => {
  const logins: unknown[] = [];
  const server = createServer(({ headers: { authorization }, url }, response) => {
    if (url === "/subjects") logins.push(authorization);
    else expect(authorization).toBe(own);
    const about = { commitId, scope: { clusters: { "kafka-cluster": clusterId } } };
    response.writeHead(authorization === "Bearer token" ? 401 : 200, { connection: "close" });
    response.end(JSON.stringify(url === "/subjects" ? [] : about));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const access = new RegistryAccess({ url, login: { user: "proxy", password: "secret" } }, "here", owners);
  expect(await access.clientFor(user).subjects()).toEqual([]);
  expect(logins).toEqual(expected);
});
