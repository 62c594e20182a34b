// Tests which settings for OpenID Connect the console takes, and which addresses count as encrypted.
import type { ClientOptions } from "@blumfeld/client";
import { expect, test } from "vitest";
import { isEncrypted, providerOptions } from "./provider-options.ts";
import { settingsWith } from "./test-support/login-lab.ts";

const plain = { bootstrapServers: "127.0.0.1:9092" };
const withSasl: ClientOptions = { ...plain, sasl: { mechanism: "PLAIN", username: "console", password: "secret" } };
const needed = { "issuer.url": "https://login.test/realm", "client.id": "console" };

function optionsOf(oidc: Record<string, string>, cluster = withSasl) {
  const properties = Object.entries(oidc).map(([name, value]) => [`blumfeld.oidc.${name}`, value]);
  return providerOptions({ cluster, settings: settingsWith(Object.fromEntries(properties)) });
}

test("an issuer and a client id are enough, and without both there is no provider", () => {
  expect(optionsOf({}, plain)).toBeNull();
  expect(optionsOf({ ...needed, "client.secret": "" })).toEqual({
    issuer: new URL("https://login.test/realm"),
    clientId: "console",
    clientSecret: null,
    scope: "openid",
    parameters: {},
    pageUrl: null,
  });
});

test.each(["https://console.test/kafka", "https://console.test/kafka/"])("all settings, with the page at %s", (url) => {
  const more = { "client.secret": "s", scopes: "email,openid", parameters: "audience=a=b,prompt=", "console.url": url };
  expect(optionsOf({ ...needed, ...more })).toMatchObject({
    clientSecret: "s",
    scope: "openid email",
    parameters: { audience: "a=b", prompt: "" },
    pageUrl: "https://console.test/kafka/",
  });
});

test.each([
  [{ "issuer.url": "" }, "needs both"],
  [{ "client.id": "" }, "needs both"],
  [{ "issuer.url": "http://login.test" }, "not an https address"],
  [{ "issuer.url": "login.test" }, "not an https address"],
  [{ "console.url": "http://console.test" }, "blumfeld.oidc.console.url is http://console.test"],
  [{ parameters: "audience" }, "blumfeld.oidc.parameters has audience"],
])("%j is refused", (wrong, complaint) => {
  expect(() => optionsOf({ ...needed, ...wrong })).toThrow(complaint);
});

test("a provider needs a cluster that checks logins", () => {
  expect(() => optionsOf(needed, plain)).toThrow("needs a cluster that checks tokens");
});

test.each([
  ["https://console.test", true],
  ["http://localhost:8080", true],
  ["http://[::1]:8080", true],
  ["http://console.test", false],
  ["ftp://localhost", false],
])("whether nobody else can read what is sent to %s: %s", (url, expected) => {
  expect(isEncrypted(new URL(url))).toBe(expected);
});
