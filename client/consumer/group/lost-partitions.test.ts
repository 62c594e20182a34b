// Tests that a member cannot move the offset of a partition that it no longer owns, even where the coordinator would
// accept the commit.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1, protocols } from "../../test-support/consumer-fixture.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 4);
});
afterEach(() => fixture.close());

const refusal = { code: "UNKNOWN_MEMBER_ID" };

test("a commit is refused for a partition that has moved, and accepted when it is back", async () => {
  const consumer = fixture.member();
  fixture.read(consumer);
  await fixture.advance(100);
  const other = fixture.member();
  await fixture.poll(other, 500);
  const offsets = [{ ...orders1, offset: 7 }];
  await expect(fixture.until(consumer.commit(offsets))).rejects.toMatchObject(refusal);
  await fixture.until(other.close());
  await fixture.advance(200);
  await fixture.until(consumer.commit(offsets));
  expect(fixture.committed(1)).toBe(7);
});

test("a member that has not joined yet cannot commit", async () => {
  const committed = fixture.member().commit([{ ...orders0, offset: 1 }]);
  await expect(fixture.until(committed)).rejects.toMatchObject(refusal);
});

test.each(Object.entries(protocols))("%s: a removed member keeps its last generation", async (_, protocol) => {
  const consumer = fixture.member({ ...protocol, pollIntervalMsMax: 200 });
  await fixture.poll(consumer);
  const before = { ...consumer.groupMetadata() };
  await fixture.advance(400);
  expect([fixture.group.memberIds, consumer.groupMetadata()]).toEqual([[], before]);
});

test("a partition whose seekToCommitted has failed is read again later", async () => {
  const consumer = fixture.member({ autoCommit: false });
  await fixture.poll(consumer);
  fixture.setCommitted(0, 2);
  fixture.faults.refuse(ApiKey.OffsetFetch, ErrorCode.GROUP_AUTHORIZATION_FAILED);
  await expect(fixture.until(consumer.seekToCommitted())).rejects.toThrow();
  expect(await fixture.poll(consumer)).toEqual([2, 3]);
});
