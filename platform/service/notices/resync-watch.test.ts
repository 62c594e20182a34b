import { expect, test } from "vitest";
import { ResyncWatch } from "./resync-watch.ts";

test("each resync gives one notice in a partition, unless the partition begins with it", () => {
  const watch = new ResyncWatch();
  const see = (partition: number, offset: number, id?: string) =>
    watch.noticeOf({ topic: "orders", partition, offset }, id === undefined ? id : Buffer.from(id));
  const text = expect.stringContaining("offset 3 of partition 0");
  expect([see(0, 0, "a"), see(0, 1, "a"), see(0, 2), see(1, 0, "b")]).toEqual([null, null, null, null]);
  expect([see(0, 3, "b"), see(0, 4, "b")]).toEqual([{ subject: "resent:orders", kind: "doubtful", text }, null]);
});
