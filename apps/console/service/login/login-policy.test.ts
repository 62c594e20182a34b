// Tests which settings make users log in, and with what.
import type { ClientOptions } from "@blumfeld/client";
import { expect, test } from "vitest";
import { loginPolicy } from "./login-policy.ts";
import { settingsWith } from "./test-support/login-lab.ts";

const clusters = {
  plain: {},
  sasl: { sasl: { mechanism: "PLAIN", username: "console", password: "secret" } },
  certificate: { tls: { cert: "PEM" } },
} as const satisfies Record<string, Partial<ClientOptions>>;
const local = ["http://127.0.0.1:8080", "http://[::1]:8080"];
const reachable = [...local, "http://console.test:8080"];
const listed = { "blumfeld.hosts": "console.test" };

function policyOf(kind: keyof typeof clusters, remoteUrls: string[], properties = {}, hasProvider = false) {
  const cluster = { bootstrapServers: "127.0.0.1:9092", ...clusters[kind] };
  return loginPolicy({ cluster, remoteUrls, settings: settingsWith(properties) }, hasProvider);
}

test.each([
  ["plain", local, {}, false],
  ["plain", local, { "authentication.method": "BASIC" }, false],
  ["plain", local, { "ssl.client.authentication": "REQUIRED" }, false],
  ["plain", reachable, listed, false],
  ["sasl", local, {}, false],
  ["sasl", local, { "authentication.method": "BASIC" }, true],
  ["sasl", local, { "authentication.method": "BEARER" }, true],
  ["sasl", local, { "ssl.client.authentication": "REQUIRED" }, true],
  ["sasl", reachable, {}, true],
  ["sasl", reachable, listed, true],
  ["certificate", local, { "ssl.client.authentication": "REQUESTED" }, false],
  ["certificate", reachable, { "ssl.client.authentication": "REQUIRED" }, true],
  ["certificate", local, { "ssl.client.auth": "true" }, true],
] as const)("a %s cluster, a console at %j with %j: a login is needed: %s", (kind, urls, properties, isLoginNeeded) => {
  expect(policyOf(kind, urls, properties)).toMatchObject({ isLoginNeeded, takesCertificates: kind !== "plain" });
});

test.each(["plain", "certificate"] as const)("others may not reach a %s cluster unless hosts are listed", (kind) => {
  expect(() => policyOf(kind, reachable)).toThrow("this cluster checks no logins");
});

test.each([
  ["NONE", false, { isLoginNeeded: false, takesPasswords: true, takesTokens: false }],
  ["BASIC", false, { isLoginNeeded: true, takesPasswords: true, takesTokens: false }],
  ["BEARER", false, { isLoginNeeded: true, takesPasswords: true, takesTokens: true }],
  ["NONE", true, { isLoginNeeded: true, takesPasswords: true, takesTokens: true }],
  ["BEARER", true, { isLoginNeeded: true, takesPasswords: false, takesTokens: true }],
])("authentication.method=%s, with a provider: %s, gives %j", (method, hasProvider, expected) => {
  expect(policyOf("sasl", local, { "authentication.method": method }, hasProvider)).toMatchObject(expected);
});

test("sessions expire after blumfeld.session.idle.ms", () => {
  expect(policyOf("sasl", local, { "blumfeld.session.idle.ms": "90000" }).sessionIdleMsMax).toBe(90_000);
});
