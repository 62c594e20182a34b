import { expect, test } from "vitest";
import { define, list, low, otherOptions, parseSettings, string } from "./index.ts";

const table = define({
  exclude: list([], low),
  "proxy.kind": string("none", low),
  ...otherOptions({ renamed: { blacklist: "exclude" }, withoutEffect: { "proxy.*.size": "there is no cache" } }),
  ...otherOptions({
    refused: {
      "proxy.*": ["connect directly"],
      resolver: ["remove it", "DefaultResolver", "0"],
      "proxy.port": ["connect directly", (_, other) => other("proxy.host") === ""],
    },
  }),
});

function messagesOf(config: Record<string, string>): string[] {
  const outcome = parseSettings(table, config);
  return [...(outcome.ok ? [] : outcome.problems), ...outcome.warnings].map(({ message }) => message);
}

test.each<[Record<string, string>, string[]]>([
  [{ blacklist: "a,b" }, ["a", "b"]],
  [{ exclude: "c", blacklist: "a" }, ["c"]],
  [{ exclude: "", blacklist: "a" }, ["a"]],
])("an older name works unless the present one has a value: %o", (config, excluded) => {
  const outcome = parseSettings(table, config);
  expect(outcome.ok && outcome.settings.get("exclude")).toEqual(excluded);
  expect(outcome.warnings).toEqual([]);
});

test("a refusal names the option and the next step, but not the value", () => {
  expect(messagesOf({ "proxy.host": "secret", "proxy.port": "1", resolver: "1.0" })).toEqual([
    "proxy.host is not supported; connect directly",
    "proxy.port is not supported; connect directly",
    "resolver is not supported; remove it",
  ]);
});

test("harmless values, settings and options without effect pass a pattern that refuses", () => {
  const harmless = { "proxy.host": " ", "proxy.port": "1", resolver: "org.example.defaultresolver" };
  expect(messagesOf({ ...harmless, "proxy.kind": "x", "proxy.cache.size": "5" })).toEqual([]);
  expect(Object.keys(table)).toEqual(["exclude", "proxy.kind"]);
});
