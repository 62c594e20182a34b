import { expect, test } from "vitest";
import { allTopics } from "../base/index.ts";
import { problemLines, someTopics } from "../inventory/test-support/steps.ts";
import { StoredState } from "../state/index.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { replacedBy } from "./follows.ts";
import { compareTopics, describedTopics } from "./topic-pairs.ts";

test(
  "each topic is paired, promoted, left alone or named in a problem",
  withFakes(async ({ parts, source, target }) => {
    const following = (follows: string) => ({ configs: { "blumfeld.follows": follows } });
    for (const name of [
      "copied",
      "new",
      "unused",
      "half-used",
      "wider",
      "foreign",
      "promoted",
      "of-other",
      "made-again",
      "replaced",
      "recreated",
      "hidden",
      "secret",
      "vanishing",
    ])
      source.add(name, { partitions: 2 });
    source.add("mirror", following("cluster:west:1"));
    source.add("removed", following(replacedBy("west")));
    target.add("copied", following("promoting:east:east1"));
    target.add("foreign", following("cluster:north:1"));
    for (const name of ["recreated", "deleted"]) target.add(name, following("cluster:east:old"));
    for (const name of ["unused", "half-used", "hidden"]) target.add(name, { partitions: 2 });
    target.write("half-used");
    target.add("wider", { partitions: 3 });
    const state = new StoredState();
    for (const name of ["promoted", "of-other", "made-again", "replaced"]) {
      const { id } = target.add(
        name,
        name === "replaced" ? following(replacedBy("east")) : { configs: { "blumfeld.promoted.leader.epoch": "0" } },
      );
      state.tables.promotion.set(name, {
        sourceId: name === "of-other" ? "north" : "east",
        topicId: name === "made-again" ? "old" : id,
      } as never);
    }
    source.faults = { "describe secret": refusal, "describe vanishing": "UNKNOWN_TOPIC_OR_PARTITION" };
    target.faults["describe hidden"] = refusal;
    await parts();
    const { orphans, pairs, problems, promoted } = await compareTopics(
      source,
      target,
      { topics: ["*", "typo"], excluded: [] },
      state,
    );
    expect(pairs.map((pair) => `${pair.source.name} ${pair.phase}`)).toEqual([
      "copied promoting",
      "new null",
      "unused null",
      "secret null",
    ]);
    expect([orphans.map(({ name }) => name), [...promoted.keys()]]).toEqual([["recreated", "deleted"], ["promoted"]]);
    expect(problemLines(problems)).toMatchInlineSnapshot(`
  [
    "missing exists:half-used: The topic half-used is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete half-used -b west:1\`, or leave it out with --exclude half-used]",
    "missing exists:wider: The topic wider is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete wider -b west:1\`, or leave it out with --exclude wider]",
    "missing exists:foreign: The topic foreign is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete foreign -b west:1\`, or leave it out with --exclude foreign]",
    "missing exists:of-other: The topic of-other is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete of-other -b west:1\`, or leave it out with --exclude of-other]",
    "missing exists:made-again: The topic made-again is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete made-again -b west:1\`, or leave it out with --exclude made-again]",
    "missing exists:replaced: The topic replaced was replaced by its standby, and follows nothing yet. [blum standby reverse]",
    "missing recreated:recreated: The source has deleted the topic recreated and created it again. The standby keeps the old records, and does not follow the new topic. [save what you need from it, and then run \`blum topic delete recreated -b west:1\` in the standby]",
    "doubtful deleted:deleted: The source has deleted the topic deleted, or no longer shows it to this user. The standby keeps it. [save what you need from it, and then run \`blum topic delete deleted -b west:1\` in the standby]",
    "missing hidden-copies: This user may not read the settings of hidden in the standby, so these topics are not followed. [log in to the standby as an administrator]",
    "doubtful settings: This user may not read the settings of secret in the source. The copies keep their records forever, and are not compacted. [allow the user DescribeConfigs on these topics]",
    "doubtful unmatched: No topic that this user may see in the source matches typo. [check --topics, and the user's permission to describe the topics]",
  ]
`);
    source.faults.describe = outage;
    await expect(describedTopics(source, allTopics)).rejects.toThrow(outage);
  }),
);

test(
  "brokers without roles get no ancestors, whether the copy exists or not",
  withFakes(async ({ parts, source, target }) => {
    const configs = { "blumfeld.ancestors": "old", "segment.ms": "5" };
    for (const name of ["copied", "new", "secret"]) source.add(name, { configs });
    target.add("copied", { configs: { "blumfeld.follows": "cluster:east:east1" } });
    source.faults["describe secret"] = refusal;
    const { state } = await parts();
    const compare = () => compareTopics(source, target, someTopics("*", "new").selection, state);
    expect(await compare()).toMatchObject({
      pairs: [{ settings: { own: configs } }, {}, {}],
      problems: [{ subject: "settings" }],
    });
    delete target.settings["blumfeld.role"];
    expect((await compare()).pairs.map(({ settings }) => settings?.own)).toEqual([
      { "segment.ms": "5" },
      { "segment.ms": "5" },
      undefined,
    ]);
  }),
);
