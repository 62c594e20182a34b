import { TableWriter } from "@blumfeld/service/topic-table";
import { expect, test, vi } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { balancerKind } from "./balancer-kind.ts";
import { itemsOf } from "./test-support/steps.ts";

test(
  "the balancer's settings are read without its other records, and never count as absent if they are unreadable",
  withFakes(async ({ source }) => {
    expect(await itemsOf(balancerKind, source)).toEqual({});
    source.tables.set("_balancer", [
      { key: "setting/a", value: "1" },
      { key: "move/b", value: "2" },
    ]);
    expect(await itemsOf(balancerKind, source)).toEqual({ a: "1" });
    source.faults.read = refusal;
    await expect(itemsOf(balancerKind, source)).rejects.toMatchObject({
      code: refusal,
      retriable: false,
      message: "the topic _balancer is hidden",
    });
    source.stub({ describeTopics: async () => [{ error: null, partitions: [{ leader: -1 }] }] });
    await expect(itemsOf(balancerKind, source)).rejects.toMatchObject({ code: "LEADER_NOT_AVAILABLE" });
  }),
);

test(
  "the first setting creates the balancer's topic, also on a single broker",
  withFakes(async ({ target }) => {
    const write = vi.spyOn(TableWriter.prototype, "write").mockResolvedValue(undefined as never);
    const close = vi.spyOn(TableWriter.prototype, "close");
    const record = { key: "setting/rate", value: "1" };
    await balancerKind.write(target, [{ ...record, present: null, isShared: false }]);
    expect([target.changes, write.mock.calls]).toEqual([["create _balancer 1x1"], [[[record]]]]);
    expect(close).toHaveBeenCalledOnce();
  }),
);
