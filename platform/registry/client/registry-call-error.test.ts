// Tests whose fault the registry's errors are.

import { failureClassOf } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { RegistryCallError } from "./registry-call-error.ts";
import type { StoredSchema } from "./registry-client.ts";
import { encryptRulesOf, RuleError, refuseRules } from "./rules/encrypt-rules.ts";

test.each([
  [{}, "unavailable"],
  [{ status: 503 }, "unavailable"],
  [{ status: 404, isForeign: true }, "unavailable"],
  [{ isFinal: true }, "configuration"],
  [{ status: 401 }, "configuration"],
  [{ status: 403 }, "configuration"],
  [{ status: 413, isForeign: true }, "configuration"],
  [{ status: 404 }, "record"],
])("%j: %s", (failure, expected) => {
  expect(failureClassOf(new RegistryCallError("failed", failure))).toBe(expected);
});

test("a rule that cannot be followed is not the record's fault", () => {
  expect(failureClassOf(new RuleError("the secret is missing"))).toBe("configuration");
});

test("a reader can skip a record whose schema has a rule that it does not execute, and a writer stops", () => {
  const schemaWith = (type: string) =>
    ({ rules: [{ name: "r", type, params: { "encrypt.kek.name": "k" } }] }) as unknown as StoredSchema;
  const ofClass = (failureClass: string) => expect.objectContaining({ failureClass });
  expect(() => encryptRulesOf(schemaWith("CEL"), "read")).toThrow(ofClass("record"));
  expect(() => refuseRules(schemaWith("ENCRYPT"), "read")).toThrow(ofClass("record"));
  expect(() => encryptRulesOf(schemaWith("CEL"), "write")).toThrow(ofClass("configuration"));
});
