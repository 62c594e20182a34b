import { Delivery } from "@blumfeld/catalog/delivery";
import { TableWriter } from "@blumfeld/service/topic-table";
import { expect, test, vi } from "vitest";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { allowLakeTakeOver, TopicTarget } from "./topic-target.ts";

test(
  "each use has one writer, and a refusal is a problem of the table",
  withFakes(async ({ target }) => {
    const files = new TopicTarget(target);
    const close = vi.spyOn(TableWriter.prototype, "close");
    const update = vi
      .spyOn(files.delivery, "update")
      .mockImplementation(async () => Object.defineProperty(files.delivery, "presence", { value: "present" }));
    const writers = () => files.use(async () => [await files.writer(), await files.writer()]);
    expect([
      new Set([...(await writers()), ...(await writers())]).size,
      close.mock.calls.length,
      update.mock.calls.length,
      target.changes,
    ]).toEqual([2, 2, 2, []]);
    vi.spyOn(files.delivery, "put")
      .mockRejectedValueOnce(target.failure(refusal))
      .mockRejectedValueOnce(target.failure(outage));
    await expect(files.put({} as never)).rejects.toMatchObject({
      message: expect.stringMatching(/the topic __lake_files$/),
      cause: { code: refusal },
    });
    await expect(files.put({} as never)).rejects.toMatchObject({ code: outage });
    // The files behind it do not wait for a timeout of their own.
    await expect(files.put({} as never)).rejects.toMatchObject({ code: outage });
    expect(files.delivery.put).toHaveBeenCalledTimes(2);
  }),
);

test(
  "only a cluster with a catalog is allowed to take the lake over",
  withFakes(async ({ target }) => {
    const allow = vi.spyOn(Delivery.prototype, "allowTakeOver").mockResolvedValue();
    await allowLakeTakeOver(target);
    expect(target.changes).toEqual([]);
    target.add("_catalog");
    await allowLakeTakeOver(target);
    expect(target.changes).toEqual(["create __lake_files 2x1"]);
    expect(allow).toHaveBeenCalledOnce();
  }),
);
