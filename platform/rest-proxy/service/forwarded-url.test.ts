// Tests the address that the links in a response get behind a reverse proxy.
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { startRestProxy } from "../index.ts";
import { forwardedUrl } from "./forwarded-url.ts";

const own = "http://inner:8082";
const urlFor = (headers: Record<string, string>) => forwardedUrl(own, headers, (host) => !host.startsWith("other"));

test.each([
  [{}, own],
  [{ "x-forwarded-host": "inner" }, own],
  [{ "x-forwarded-host": "inner", "x-forwarded-proto": "https" }, "https://inner"],
  [{ "x-forwarded-host": "shop.test", "x-forwarded-port": "8080" }, "http://shop.test:8080"],
  [{ "x-forwarded-host": "shop.test", "x-forwarded-port": "443", "x-forwarded-proto": "https" }, "https://shop.test"],
  [{ "x-forwarded-proto": "https", "x-forwarded-prefix": "/kafka/rest/" }, "https://inner:8082/kafka/rest"],
  [{ "x-forwarded-proto": "HTTPS, http", "x-forwarded-host": "shop.test, middle.test" }, "https://shop.test"],
  [{ forwarded: 'for=10.0.0.1; Proto=https;host="[::1]:8443", host=middle.test' }, "https://[::1]:8443"],
  [{ "x-forwarded-proto": "https", "x-forwarded-prefix": "/rest", "x-forwarded-host": "other.test" }, own],
])("%j gives %s", (headers, expected) => {
  expect(urlFor(headers)).toBe(expected);
});

test.each([
  ...["javascript", "https://a.test/#"].map((value) => ["x-forwarded-proto", value]),
  ...["a.test/path", "user@a.test", "a.test?", "a test", "a.test:x"].map((value) => ["x-forwarded-host", value]),
  ...["@a.test", ".a.test", "//a.test", "/..", "/%2E./a", "/a?b", "/a#", "/a\\b", '/"><a'].map((value) => [
    "x-forwarded-prefix",
    value,
  ]),
  ["forwarded", 'host="a.test/path"'],
])("%s: %s is ignored", (name, value) => {
  expect(urlFor({ [name!]: value! })).toBe(own);
});

test("a consumer's base_uri leads through the reverse proxy, if its name is listed", async () => {
  await using cluster = await startCluster();
  const properties = { "blumfeld.hosts": "shop.test" };
  await using proxy = await startRestProxy({ bootstrapServers: cluster.bootstrapServers, port: 0, properties });
  const baseUriFor = async (name: string, host: string) => {
    const forwarded = { "x-forwarded-proto": "https", "x-forwarded-host": host, "x-forwarded-prefix": "/rest" };
    const headers = { "content-type": "application/vnd.kafka.v2+json", ...forwarded };
    const response = await fetch(`${proxy.url}/consumers/g`, {
      method: "POST",
      headers,
      body: JSON.stringify({ name }),
    });
    return ((await response.json()) as { base_uri: string }).base_uri;
  };
  expect(await baseUriFor("a", "shop.test")).toBe("https://shop.test/rest/consumers/g/instances/a");
  expect(await baseUriFor("b", "other.test")).toBe(`${proxy.url}/consumers/g/instances/b`);
});
