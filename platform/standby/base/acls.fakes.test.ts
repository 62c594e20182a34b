import { expect, test } from "vitest";
import { someTopics } from "../inventory/test-support/steps.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { aclKey, denialsFirst, describeAcls, selectedAcls } from "./acls.ts";
import { allTopics } from "./selection.ts";

test(
  "some topics take their own ACLs along, and those of groups and transactions",
  withFakes(async ({ source }) => {
    source.addAcls(
      "allow a read topic:or*",
      "allow a read group:g",
      "deny a write transactional-id:t",
      "allow a read topic:logs",
      "allow a alter cluster",
    );
    const acls = (await describeAcls(source))!;
    expect([
      selectedAcls(acls, allTopics, []),
      selectedAcls(acls, someTopics("o*").selection, ["other", "orders"]),
    ]).toEqual([acls, acls.slice(0, 3)]);
    expect([denialsFirst(acls)[0], aclKey(acls[0]!)]).toEqual([
      acls[2],
      '["topic","prefixed","or","User:a","*","read","allow"]',
    ]);
  }),
);
