import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { aclKey, allTopics } from "../base/index.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import { aclKind, aclValue } from "./acl-kind.ts";
import { lockOutReason } from "./operators.ts";
import { aclOf, someTopics } from "./test-support/steps.ts";

test(
  "no ACL is changed whose change could lock out an operator",
  withFakes(async ({ target }) => {
    target.addAcls("allow broker cluster-action cluster", "allow admin alter cluster", "allow root all cluster");
    let logins = { own: "User:root", superUsers: ["User:root"] };
    intercept(target, ApiKey.DescribeUserScramCredentials, async () => ({ logins }));
    const steps = [
      ["add", null, aclValue],
      ["share", aclValue, aclValue],
      ["remove", aclValue, null],
    ] as const;
    const held = async (line: string) => {
      const guard = await aclKind.guard(target, [], null);
      return steps
        .filter(
          ([, present, value]) =>
            guard({ key: aclKey(aclOf(line)), present, value, isShared: false }) === lockOutReason,
        )
        .map(([step]) => step)
        .join();
    };
    for (const [line, expected] of [
      ["deny * alter cluster", "add"],
      ["allow * alter cluster", ""],
      ["deny * read topic:a", ""],
      ["deny broker read topic:a", "add"],
      ["allow broker read topic:a", "share,remove"],
      ["deny admin read topic:a", ""],
      ["allow admin read topic:a", "share"],
      ["allow root read topic:a", ""],
      ["allow ana read topic:a", ""],
    ] as const)
      expect(await held(line), line).toBe(expected);
    logins = { ...logins, superUsers: ["User:root", "User:admin", "User:broker"] };
    expect(await held("deny * alter cluster")).toBe("");
  }),
);

test(
  "denials are created first and deleted last",
  withFakes(async ({ target }) => {
    const keys = ["allow a read topic:t*", "deny b read topic:u"].map((line) => aclKey(aclOf(line)));
    await aclKind.write(
      target,
      [null, aclValue].flatMap((value) => keys.map((key) => ({ key, value, present: null, isShared: true }))),
    );
    expect([...keys.map(aclKind.nameOf), ...target.changes]).toMatchInlineSnapshot(`
  [
    "allow User:a read topic:t*",
    "deny User:b read topic:u",
    "add-acl User:b deny u",
    "add-acl User:a allow t",
    "remove-acl User:a allow t",
    "remove-acl User:b deny u",
  ]
`);
    const covered = (more = {}) =>
      keys.map((key) =>
        aclKind.covers!(key, { selection: allTopics, copiesAcls: true, topics: new Set(["u"]), ...more }),
      );
    expect([covered(), covered(someTopics("u"))]).toEqual([
      [true, true],
      [false, true],
    ]);
  }),
);
