import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { storedPattern, teamEntry } from "@blumfeld/core/security";
import { silentLogger } from "@blumfeld/host/logging";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, onTestFinished, test, vi } from "vitest";
import type { User } from "../login/user.ts";
import { Rights, type RightsParts } from "../rights/rights.ts";
import { type TableRecord, TopicTable } from "../topic-table/topic-table.ts";
import { SecretStore, type SecretStoreParts } from "./secret-store.ts";

const userOf = (name: string) =>
  ({ name, admin: async () => ({ describeCluster: async () => ({ authorizedOperations: 0 }) }) }) as unknown as User;
const ana = userOf("ana");
const ben = userOf("ben");
const admin = userOf("admin");
const newKey = Buffer.alloc(32, 7).toString("base64");

/** A store whose topic is the list `log`, and whose rights read the list `acls`. */
function lab() {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-secrets-"));
  const keyFile = join(folder, "key");
  const log: TableRecord[] = [];
  const acls: object[] = [];
  const opening = vi.spyOn(TopicTable, "open").mockImplementation(async ({ onRecord }) => {
    const readToEnd = async (): Promise<void> => {
      for (const { key, value } of log) onRecord({ keyText: () => key, valueText: () => value } as never);
    };
    const write = async (records: readonly TableRecord[]) => void log.push(...records);
    return { readToEnd, write, close: async () => {} } as unknown as TopicTable;
  });
  onTestFinished(() => {
    opening.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const time = new VirtualTime();
  const ports = { clock: time, timers: time, random: seededRandom(1), logger: silentLogger };
  const rights = new Rights({
    ...ports,
    service: { describeAcls: async () => [...acls] },
    superUsers: new Set(["User:admin"]),
    audit: { access() {} },
  } as unknown as RightsParts);
  const owners = { of: async ({ name }: User) => ({ name }) };
  const store = new SecretStore({
    ...ports,
    rights,
    owners,
    keyFile,
    topic: "_secrets",
  } as unknown as SecretStoreParts);
  const valueFor = async (user: User, name = "db") => (await store.valuesFor(user, [name])).get(name);
  const allow = (user: string, operation: string, resourceName: string): void => {
    const pattern = storedPattern({ resourceType: "secret", resourceName, patternType: "literal" });
    acls.push({ ...pattern, principal: `User:${user}`, host: "*", operation, permission: "allow" });
  };
  return { acls, allow, keyFile, log, store, valueFor };
}

test("only the owner's work gets the value, and neither the topic nor a list has it", async () => {
  const { allow, keyFile, log, store, valueFor } = lab();
  const value = 'pä"ss\n$&';
  await store.set(ana, "db", value);
  expect(await valueFor(ana)).toBe(value);
  if (process.platform !== "win32") expect(statSync(keyFile).mode & 0o077).toBe(0);
  const sealed = Buffer.from(JSON.parse(String(log[0]?.value)).value, "base64");
  expect(sealed.includes("ss\n")).toBe(false);
  expect(JSON.stringify(await store.list(ana))).not.toContain(sealed.toString("base64"));
  expect(await store.list(ben)).toEqual([]);
  for (const user of [ben, admin]) await expect(valueFor(user)).rejects.toMatchObject({ status: 403 });
  await expect(store.set(ben, "db", "mine")).rejects.toMatchObject({ status: 403 });
  await expect(store.delete(ben, "db")).rejects.toMatchObject({ status: 403 });
  allow("ben", "read", "db");
  expect(await valueFor(ben)).toBe(value);
});

test("an administrator replaces a value for its owner, and a deleted secret is missing", async () => {
  const { store, valueFor } = lab();
  await store.set(ana, "db", "one");
  expect(await store.set(admin, "db", "two")).toMatchObject({ owner: "ana", changedBy: "admin" });
  expect(await valueFor(ana)).toBe("two");
  await store.delete(ana, "db");
  await expect(valueFor(ana)).rejects.toThrow("There is no secret db");
});

test("of two users who want one name at once, one gets it", async () => {
  const { store } = lab();
  const results = await Promise.allSettled([store.set(ana, "db", "one"), store.set(ben, "db", "two")]);
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});

test("a user outside a team can neither store nor use a secret with its prefix", async () => {
  const { acls, store, valueFor } = lab();
  await store.set(ana, "red-db", "one");
  acls.push(teamEntry({ team: "red", kind: "Prefix", value: "red" }));
  await expect(valueFor(ana, "red-db")).rejects.toMatchObject({ status: 403 });
  await expect(store.set(ana, "red-other", "two")).rejects.toThrow("the team red");
});

test("a team's secret does not return to whoever has stored it when the team is deleted", async () => {
  const { acls, store, valueFor } = lab();
  await store.set(ana, "red-db", "one");
  acls.push(teamEntry({ team: "red", kind: "Prefix", value: "red" }));
  await store.set(admin, "red-db", "two");
  acls.length = 0;
  await expect(valueFor(ana, "red-db")).rejects.toMatchObject({ status: 403 });
  await expect(store.set(ana, "red-db", "three")).rejects.toMatchObject({ status: 403 });
});

test("a record that is given another owner or name cannot be decrypted", async () => {
  const { log, store, valueFor } = lab();
  await store.set(ana, "db", "one");
  const text = String(log[0]?.value);
  log.push({ key: "copy", value: text }, { key: "db", value: text.replace('"ana"', '"ben"') });
  await expect(valueFor(ana, "copy")).rejects.toThrow("changed outside the services");
  await expect(valueFor(ben)).rejects.toThrow("changed outside the services");
});

test("the first key encrypts and all decrypt, and a lost file is not replaced in silence", async () => {
  const { keyFile, store, valueFor } = lab();
  await store.set(ana, "db", "one");
  writeFileSync(keyFile, `\uFEFF# keys\r\n${newKey}\r\n${readFileSync(keyFile, "utf8")}`);
  await store.set(ana, "new", "two");
  expect(await valueFor(ana)).toBe("one");
  writeFileSync(keyFile, newKey);
  expect(await valueFor(ana, "new")).toBe("two");
  await expect(valueFor(ana)).rejects.toThrow("was encrypted with the key");
  expect(await store.list(ana)).toMatchObject([{ isKeyMissing: true }, { isKeyMissing: false }]);
  rmSync(keyFile);
  await expect(store.set(ana, "third", "three")).rejects.toThrow("is missing or empty");
});

test.each([
  ["a/b", "x", "cannot be a secret's name"],
  ["db", "", "has 0 bytes"],
  ["db", "é".repeat(32_769), "has 65538 bytes"],
])("the secret %s is refused: case %#", async (name, value, problem) => {
  await expect(lab().store.set(ana, name, value)).rejects.toThrow(problem);
});
