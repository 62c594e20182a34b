import { silentLogger } from "@blumfeld/host/logging";
import { NoticeStore } from "@blumfeld/service/notices";
import { replaceByCopy } from "@blumfeld/testing/support/replace-by-copy.ts";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { copiedOffsets } from "./copied-offsets.ts";

test("a copy is shown if the group's offset is missing and may have expired", async () => {
  await using cluster = await startCluster();
  let day = 0;
  const clock = { wallMs: () => day * 86_400_000, monotonicMs: () => 0 };
  const parts = { admin: cluster.admin(), clock, store: NoticeStore.inDocument(null, { clock, logger: silentLogger }) };
  await parts.admin.createTopic({ name: "e-mails", partitions: 3 });
  await parts.store.moveMarks("out", new Map(Object.entries({ "e-mails-0": 4, "e-mails-1": 5, "gone-0": 6 })));
  const committed = [{ topic: "e-mails", partition: 0, offset: 9 }];
  expect(await copiedOffsets(parts, "out", committed)).toEqual([]);
  day = 8;
  expect(await copiedOffsets(parts, "out", committed)).toEqual([{ topic: "e-mails", partition: 1, offset: 5 }]);
  expect(await copiedOffsets(parts, "other", [])).toEqual([]);
  // After a switch the copy counts at once, up to where the histories part.
  await parts.admin.createTopic({ name: "calls" });
  const topicId = (await parts.admin.describeTopics(["calls"]))[0]!.id;
  const mark = { topicId, partitionCount: 1, start: 0, offset: 9, empty: null, committedMs: clock.wallMs() };
  parts.store.marksOf("other").set(new Map([["calls-0", mark]]));
  await replaceByCopy(parts.admin, "calls", 7);
  expect(await copiedOffsets(parts, "other", [])).toEqual([{ topic: "calls", partition: 0, offset: 7 }]);
});
