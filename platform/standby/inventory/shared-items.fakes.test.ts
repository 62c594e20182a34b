import { expect, test } from "vitest";
import { stateTopic } from "../base/index.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { aclValue } from "./acl-kind.ts";
import { digestOf, neededByOthers, recordShared, sharedWith } from "./shared-items.ts";

test(
  "shared items are kept by source and kind, and replace the ACL records of release 0.4",
  withFakes(async ({ parts, target }) => {
    const { state } = await parts();
    await state.write("acl", [
      ["east old one", {} as never],
      ["north needed", {} as never],
      ["south idle", {} as never],
    ]);
    await state.write(
      "standby",
      ["east", "north"].map((id) => [id, { topicCount: 1 } as never]),
    );
    await recordShared(state, "east", "quotas", [["a b", "1"]]);
    const shared = () => ["acls", "quotas"].map((kind) => [...sharedWith(state, "east", kind)]);
    expect([shared(), [...neededByOthers(state, "east", "acls")]]).toEqual([
      [[["old one", digestOf(aclValue)]], [["a b", "1"]]],
      ["needed"],
    ]);
    await recordShared(state, "east", "acls", [["old one", null]]);
    expect([shared()[0], digestOf(""), digestOf("abc"), target.tables.get(stateTopic)?.length]).toEqual([
      [],
      "",
      "ungWv48Bz+pBQUDeXa4iI7",
      8,
    ]);
  }),
);
