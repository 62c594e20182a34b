import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { processIo } from "@blumfeld/terminal/io";
import { afterAll, expect, test } from "vitest";
import { namedRegistry } from "./registry-connection.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-login-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("the login in a properties file goes to another registry only if one command names both", () => {
  const file = join(folder, "client.properties");
  const login = "basic.auth.credentials.source=USER_INFO\nbasic.auth.user.info=writer:secret";
  writeFileSync(file, `schema.registry.url=http://one.example:8081\n${login}\n`);
  const other = "http://other.example:8081";
  const loginWith = (environment: Record<string, string>, flags: { registry?: string; commandConfig?: string }) =>
    namedRegistry({ ...processIo, environment }, flags)?.login;
  const expected = { user: "writer", password: "secret" };
  expect(loginWith({}, { commandConfig: file })).toEqual(expected);
  expect(loginWith({}, { commandConfig: file, registry: other })).toEqual(expected);
  expect(loginWith({ BLUM_REGISTRY: other }, { commandConfig: file })).toBeUndefined();
  expect(loginWith({ BLUM_COMMAND_CONFIG: file }, { registry: other })).toBeUndefined();
  expect(loginWith({ BLUM_COMMAND_CONFIG: file, BLUM_REGISTRY: other }, {})).toBeUndefined();
});
