import { expect, test } from "vitest";
import { ClusterLogin, consumerOptionsOf, type LoginData } from "./cluster-login.ts";

const dataWith = (token: string): LoginData => ({
  addresses: "127.0.0.1:9092,two:9092",
  bootstrapServers: "127.0.0.1:9092",
  tls: undefined,
  sasl: { mechanism: "SCRAM-SHA-512", username: token, password: `${token}-hmac`, isDelegationToken: true },
  registry: { url: "http://127.0.0.1:8081" },
  authorization: `Token ${token}`,
});

test("clients that exist already log in with the token that has replaced the first one", () => {
  const login = new ClusterLogin(dataWith("first"));
  const { sasl } = consumerOptionsOf(new Map([["bootstrap.servers", "localhost:9092"]]), login);
  const registry = { ...login.registry };
  login.data = dataWith("second");
  expect({ ...sasl }).toEqual(dataWith("second").sasl);
  expect({ ...registry.headers }).toEqual({ authorization: "Token second" });
});

test("a user's token goes to no address that a table names", () => {
  const optionsFor = (servers: string) =>
    consumerOptionsOf(new Map([["bootstrap.servers", servers]]), new ClusterLogin(dataWith("first")));
  expect(optionsFor("other:9092").sasl).toBeUndefined();
  expect(optionsFor("other:9092,two:9092").bootstrapServers).toBe("127.0.0.1:9092");
});
