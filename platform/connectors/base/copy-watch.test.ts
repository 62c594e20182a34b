// Tests how a copy's notices name their repair, and which of them a truncate ends.
import { MemoryNoticeBoard, type SinkRecord } from "@blumfeld/connect";
import { raiseGap } from "@blumfeld/service/notices";
import { expect, test } from "vitest";
import { CopyWatch } from "./copy-watch.ts";
import { resyncHeader } from "./log-position.ts";

const place = { topic: "orders", partition: 0 };

async function truncateIn(watch: CopyWatch, reading: string | null) {
  const original = { ...place, offset: 9 };
  const record: SinkRecord = {
    ...original,
    original,
    key: null,
    keySchema: null,
    value: { op: "t", source: { connector: "postgresql", schema: "public", table: "my orders", lsn: 1 } },
    valueSchema: null,
    headers: reading === null ? [] : [{ name: resyncHeader, schema: null, value: reading }],
    timestamp: 1,
    timestampType: "create",
  };
  return (await watch.read([record])).get(record)!;
}

test("only a new reading that the copy follows ends the notice of a gap, and only in its own partition", async () => {
  const notices = new MemoryNoticeBoard();
  const watch = new CopyWatch({ notices });
  const subjects = () => notices.list().map(({ subject }) => subject);
  for (const partition of [0, 1])
    await raiseGap(notices, { ...place, partition, reason: "deleted", offset: 1, nextOffset: 5 });
  await watch.onPassed(await truncateIn(watch, null), []);
  watch.notFollowed(await truncateIn(watch, "one"), "it is not asked to");
  await watch.notices.store();
  expect(subjects()).toEqual(["gap:orders-0", "gap:orders-1", "copy-truncate:orders"]);
  expect(notices.list()[2]).toMatchObject({
    repair: "blum resync SOURCE_CONNECTOR 'public.my orders'",
    resync: { topic: "orders", table: "public.my orders" },
  });
  await watch.onPassed(await truncateIn(watch, "two"), ["truncate"]);
  expect(subjects()).toEqual(["gap:orders-1"]);
});
