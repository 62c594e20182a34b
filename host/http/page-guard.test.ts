// Tests which names and pages a server takes for its own.
import { expect, test } from "vitest";
import { PageGuard, type PageRules } from "./page-guard.ts";

const loopback = { listening: ["127.0.0.1", "::1"], own: ["worker-1"] };
const local = [
  "localhost:1",
  "LOCALHOST.",
  "app.localhost",
  "127.0.0.1",
  "[::1]:80",
  "::1:1883",
  "10.0.0.7:1",
  "worker-1:2",
];
const foreign = ["other.example", "localhost.other.example", "127.0.0.1.other.example:1", "notlocalhost"];

test.each<[string, PageRules, readonly string[]]>([
  ["on loopback", loopback, local],
  ["with a list", { ...loopback, listed: ["Kafka.Example"] }, [...local, "kafka.example:443"]],
  [
    "open with a list",
    { ...loopback, listening: ["0.0.0.0"], listed: ["kafka.example"] },
    [...local, "kafka.example:443"],
  ],
  ["open", { listening: ["127.0.0.1", ""] }, [...local, "kafka.example:443", ...foreign]],
  ["with logins", { ...loopback, hasLogin: true, listed: ["a"] }, [...local, "kafka.example:443", ...foreign]],
])("the names of a server %s", (_, rules, accepted) => {
  const guard = new PageGuard(rules);
  expect([...local, "kafka.example:443", ...foreign].filter((host) => guard.acceptsHost(host))).toEqual(accepted);
  expect(guard.acceptsHost(undefined)).toBe(true);
});

test.each([
  [undefined, "localhost:1", undefined, true],
  ["http://localhost:1", "localhost:1", undefined, true],
  ["http://localhost:2", "localhost:1", undefined, false],
  ["null", "localhost:1", undefined, false],
  ["file://", "", undefined, false],
  // Paho writes the port even if it is the default, and an IPv6 address without brackets.
  ["https://kafka.example:443", "kafka.example:443", undefined, true],
  ["http://::1:1883", "::1:1883", undefined, true],
  ["https://kafka.example", "localhost:1", "kafka.example, inner", true],
  ["https://other.example", "localhost:1", "kafka.example", false],
  ["https://other.example", "localhost:1", "other.example", false],
])("a page of %s that asks %s, forwarded for %s, is the server's own: %s", (origin, host, forwarded, isOwn) => {
  const guard = new PageGuard({ listed: ["kafka.example"] });
  expect(guard.isOwnPage({ origin, host, "x-forwarded-host": forwarded })).toBe(isOwn);
});
