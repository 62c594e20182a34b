// Tests that a reader can tell two copies of one topic from a topic that was created again.
import { divergenceOf, isAnotherLog } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { inLab } from "../test-support/lab.ts";

test("a standby's topic and a restored one are relatives, and one with a new name is not", () =>
  inLab(async (lab) => {
    const { target } = lab;
    await lab.produce("orders", ["a", "b"]);
    await lab.backUpOnce();
    await lab.follow();
    await lab.promoteByForce();
    const topicId = target.topics.get("orders")!.id;
    await target.admin.deleteTopics(["orders"]);
    await lab.sites.sleep(1_000);
    await lab.restore();
    await lab.restore({}, "-old");
    await target.refresh();
    const divergence = divergenceOf({ topicId, partition: 0, offset: 3 }, target.topics.get("orders")!);
    expect(divergence).toEqual({ offset: 3, nextOffset: 2, isUncertain: true });
    expect(isAnotherLog(topicId, target.topics.get("orders-old")!)).toBe(true);
  }));
