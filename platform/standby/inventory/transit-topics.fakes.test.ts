import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { aclOf, problemLines } from "./test-support/steps.ts";
import { isOnTransitTopic, protectTransitTopics } from "./transit-topics.ts";

test(
  "whoever is denied a topic is denied the topics through which its records pass",
  withFakes(async ({ target }) => {
    for (const user of ["ana", "lake", "ANONYMOUS", "grouped"]) target.addAcls(`allow ${user} read topic:*`);
    for (const user of ["ana", "named", "ANONYMOUS", "*"]) target.addAcls(`deny ${user} read topic:secret`);
    target.addAcls(
      "deny lake write topic:_*",
      "deny grouped read group:g",
      "allow named read topic:__standby_cut_*",
      "allow named read topic:other",
    );
    for (const _ of [1, 2]) expect(await protectTransitTopics(target)).toEqual([]);
    expect(target.changes).toMatchInlineSnapshot(`
  [
    "add-acl User:ana deny __standby_cut_",
    "add-acl User:lake deny __standby_cut_",
    "add-acl User:lake deny __lake_files",
  ]
`);
    expect([...target.acls.values()].slice(-2)).toEqual(
      ["deny lake all topic:__standby_cut_*", "deny lake all topic:__lake_files"].map(aclOf),
    );
    expect([...target.acls.keys()].filter(isOnTransitTopic)).toHaveLength(4);
    target.addAcls("allow * read topic:*");
    target.faults["add-acl"] = refusal;
    expect(problemLines(await protectTransitTopics(target))).toMatchInlineSnapshot(`
  [
    "doubtful acls: The ACLs deny User:named all topic:__standby_cut_* cannot be created: west: no (TOPIC_AUTHORIZATION_FAILED). [blum acl]",
  ]
`);
    for (const code of [refusal, "SECURITY_DISABLED"] as const) {
      target.faults.acls = code;
      expect(await protectTransitTopics(target)).toEqual([]);
    }
  }),
);
