// Compares the authorizer with a slow, simple implementation of the ACL rules. The test adds random ACLs, removes some of them, and then authorizes random
// requests.

import { ReadCounter } from "@blumfeld/testing/support/counted-work.ts";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Uuid } from "../../base/index.ts";
import type { AclEntry } from "../../controller/index.ts";
import { AclAuthorizer, type AclSubject, parseSuperUsers } from "./acl-authorizer.ts";
import { AclOperation, AclPattern, AclPermission } from "./codes.ts";

const names = fc.constantFrom("*", "a", "ab", "abc", "b", "hardcode");
const principals = fc.constantFrom("User:*", "User:alice", "User:bob", "Group:alice");
const hosts = fc.constantFrom("*", "10.0.0.1", "::1");
const operations = fc.integer({ min: AclOperation.All, max: AclOperation.TwoPhaseCommit });

const entries = fc.record({
  resourceType: fc.constantFrom(2, 3),
  resourceName: names,
  patternType: fc.constantFrom(AclPattern.Literal, AclPattern.Prefixed),
  principal: principals,
  host: hosts,
  operation: operations,
  permissionType: fc.constantFrom(AclPermission.Deny, AclPermission.Allow),
});
const subjects = fc.record({
  principal: fc.constantFrom("User:alice", "User:bob", "User:root", "User:*", "Group:alice"),
  host: fc.constantFrom("10.0.0.1", "::1", "10.0.0.2"),
});

/** The test's own, simple implementation of the ACL rules, with which the authorizer is compared: it looks at all ACLs one by one. */
function slowly(
  all: readonly AclEntry[],
  isOpen: boolean,
  { host, principal }: AclSubject,
  operation: number,
  type: number,
  name: string,
): boolean {
  if (principal === "User:root") return true;
  const onResource = all.filter(
    (entry) =>
      entry.resourceType === type &&
      (entry.patternType === AclPattern.Prefixed
        ? name.startsWith(entry.resourceName)
        : entry.resourceName === name || entry.resourceName === "*"),
  );
  if (onResource.length === 0) return isOpen;
  const mine = onResource.filter(
    (entry) => [principal, "User:*"].includes(entry.principal) && [host, "*"].includes(entry.host),
  );
  const { Alter, AlterConfigs, All, Delete, Describe, DescribeConfigs, Read, Write } = AclOperation;
  if (mine.some((entry) => entry.permissionType === AclPermission.Deny && [operation, All].includes(entry.operation)))
    return false;
  const implied: Record<number, readonly number[]> = {
    [Describe]: [Read, Write, Delete, Alter],
    [DescribeConfigs]: [AlterConfigs],
  };
  const enough: readonly number[] = [operation, All, ...(implied[operation] ?? [])];
  return mine.some((entry) => entry.permissionType === AclPermission.Allow && enough.includes(entry.operation));
}

test("every answer is that of the rules read slowly, whatever was added and removed before", () => {
  fc.assert(
    fc.property(
      fc.array(fc.tuple(entries, fc.boolean()), { maxLength: 30 }),
      fc.boolean(),
      fc.array(fc.tuple(subjects, operations, fc.constantFrom(2, 3), names), { minLength: 1, maxLength: 20 }),
      (drawn, isOpen, questions) => {
        const authorizer = new AclAuthorizer({ superUsers: new Set(["User:root"]), isOpenWithoutAcls: isOpen });
        const all = drawn.map(([entry], index): AclEntry => ({ ...entry, id: `id-${index}` as Uuid }));
        for (const entry of all) authorizer.add(entry);
        const left = all.filter((_entry, index) => !drawn[index]![1]);
        for (const entry of all) if (!left.includes(entry)) authorizer.remove(entry.id);
        expect(authorizer.aclCount).toBe(left.length);
        for (const [subject, operation, type, name] of questions) {
          expect(authorizer.authorize(subject, operation, type, name)).toBe(
            slowly(left, isOpen, subject, operation, type, name),
          );
        }
      },
    ),
    { numRuns: 2000 },
  );
});

test("any resource of a type: true only where some name would be allowed, entry by entry", () => {
  const nothing = new AclAuthorizer({ superUsers: new Set(), isOpenWithoutAcls: false });
  const alice = { principal: "User:alice", host: "10.0.0.1" };
  const acl = (id: string, name: string, patternType: number, permissionType: number, operation: number): AclEntry => ({
    id: id as Uuid,
    resourceType: 2,
    resourceName: name,
    patternType,
    permissionType,
    operation,
    principal: "User:alice",
    host: "*",
  });
  const { Literal, Prefixed } = AclPattern;
  const { Allow, Deny } = AclPermission;
  const { Read, Write } = AclOperation;
  const asks = (): boolean => nothing.authorizeByResourceType(alice, Write, 2);
  expect(asks()).toBe(false);
  nothing.replaceAll([acl("1", "orders", Literal, Allow, Write)]);
  expect(asks()).toBe(true);
  nothing.add(acl("2", "ord", Prefixed, Deny, Write));
  expect(asks()).toBe(false);
  nothing.add(acl("3", "or", Prefixed, Allow, Write));
  expect(asks()).toBe(true);
  nothing.add(acl("4", "*", Literal, Deny, Write));
  expect(asks()).toBe(false);
  nothing.replaceAll([acl("5", "orders", Literal, Allow, Read)]);
  expect(asks()).toBe(false);
  nothing.replaceAll([acl("6", "*", Literal, Allow, Write), acl("7", "orders", Literal, Deny, Write)]);
  expect(asks()).toBe(true);
});

test("one of three entries goes, and a deny stays in force (CVE-2024-27309)", () => {
  const authorizer = new AclAuthorizer({ superUsers: new Set(), isOpenWithoutAcls: true });
  const alice = { principal: "User:alice", host: "10.0.0.1" };
  const acl = (id: string, principal: string, permissionType: number): AclEntry => ({
    id: id as Uuid,
    resourceType: 2,
    resourceName: "orders",
    patternType: AclPattern.Literal,
    permissionType,
    principal,
    host: "*",
    operation: AclOperation.Read,
  });
  const { Allow, Deny } = AclPermission;
  for (const entry of [acl("1", "User:alice", Deny), acl("2", "User:alice", Allow), acl("3", "User:bob", Allow)])
    authorizer.add(entry);
  const asks = (): boolean => authorizer.authorize(alice, AclOperation.Read, 2, "orders");
  authorizer.remove("2" as Uuid);
  expect(asks()).toBe(false);
  // The only remaining ACL is for another principal. But the resource still has an ACL, so it is not open to everyone.
  authorizer.remove("1" as Uuid);
  expect(asks()).toBe(false);
  authorizer.remove("3" as Uuid);
  expect(asks()).toBe(true);
});

test("an entry for an IPv6 address holds however it is written: as Java does, which names every group, or short", () => {
  const written = ["2001:db8:0:0:0:0:0:5", "2001:db8::5", "2001:DB8::0005"];
  for (const host of written) {
    const authorizer = new AclAuthorizer({ superUsers: new Set(), isOpenWithoutAcls: true });
    authorizer.add({
      id: "1" as Uuid,
      resourceType: 2,
      resourceName: "orders",
      patternType: AclPattern.Literal,
      principal: "User:*",
      host,
      operation: AclOperation.All,
      permissionType: AclPermission.Deny,
    });
    authorizer.add({
      id: "2" as Uuid,
      resourceType: 2,
      resourceName: "orders",
      patternType: AclPattern.Literal,
      principal: "User:*",
      host: "*",
      operation: AclOperation.All,
      permissionType: AclPermission.Allow,
    });
    const asks = (from: string): boolean =>
      authorizer.authorize({ principal: "User:alice", host: from }, AclOperation.Read, 2, "orders");
    expect(written.map(asks)).toEqual([false, false, false]);
    expect(["2001:db8::6", "2001:db8:5::", "10.0.0.5"].map(asks)).toEqual([true, true, true]);
  }
});

test("a hundred thousand entries: each holds, and a question costs by its own resource's", () => {
  const count = 100_000;
  const reads = new ReadCounter();
  const authorizer = new AclAuthorizer({ superUsers: new Set(), isOpenWithoutAcls: false });
  authorizer.replaceAll(
    Array.from({ length: count }, (_unused, index) =>
      reads.watch({
        id: `${index}` as Uuid,
        resourceType: 2,
        resourceName: `topic-${index}`,
        patternType: AclPattern.Literal,
        principal: `User:${index}`,
        host: "*",
        operation: AclOperation.Read,
        permissionType: AclPermission.Allow,
      }),
    ),
  );
  const asks = (user: number, topic: number): boolean =>
    authorizer.authorize({ principal: `User:${user}`, host: "10.0.0.1" }, AclOperation.Read, 2, `topic-${topic}`);
  reads.count = 0;
  let wrongCount = 0;
  for (let index = 0; index < count; index += 20) if (!asks(index, index) || asks(index + 1, index)) wrongCount++;
  expect(wrongCount).toBe(0);
  // Each question reads a few fields of the one entry of its topic. Without the index it would read all entries.
  const questionCount = (2 * count) / 20;
  expect(reads.count).toBeGreaterThanOrEqual(questionCount);
  expect(reads.count).toBeLessThan(10 * questionCount);
});

test("super users are read as Kafka writes them; what is no principal is told", () => {
  expect(parseSuperUsers("User:CN=a,O=b;User:bob; ")).toEqual(new Set(["User:CN=a,O=b", "User:bob"]));
  expect(parseSuperUsers("User:bob;alice")).toEqual({ wrong: "alice" });
  expect(parseSuperUsers("")).toEqual(new Set());
});
