// Tests that a sink task never commits an offset beyond the records that `put` has accepted.
import { expect, test } from "vitest";
import { SinkOffsets } from "./sink-offsets.ts";

const a0 = { topic: "a", partition: 0 };
const a1 = { topic: "a", partition: 1 };

test("only accepted offsets of own partitions are committed, and each only once", () => {
  const offsets = new SinkOffsets();
  const [own0, own1] = offsets.open([a0, a1]);
  offsets.accepted("a", 0, 8);
  expect(offsets.current()).toEqual(new Map([[own0, 8]]));
  const provided = new Map([
    [own0!, 9],
    [own1!, 1],
    [{ topic: "b", partition: 0 }, 1],
  ]);
  expect(offsets.toCommit(provided)).toEqual({ offsets: new Map(), ignored: ["a-0: 9", "a-1: 1", "b-0: 1"] });
  expect(offsets.toCommit(new Map([[a0, 7]])).offsets).toEqual(new Map([[own0, 7]]));
  offsets.committed(new Map([[own0!, 7]]));
  expect(offsets.toCommit(new Map([[own0!, 7]])).offsets.size).toBe(0);
  expect(offsets.close([a0])[0]).toBe(own0);
  expect(offsets.toCommit(new Map([[own0!, 8]])).ignored).toEqual(["a-0: 8"]);
});

test("after a failed flush, reading begins again at the last committed offset, or where the task began", () => {
  const offsets = new SinkOffsets();
  const [own0, own1, own2] = offsets.open([a0, a1, { topic: "a", partition: 2 }]);
  for (const [partition, first] of [5, 3, 7].entries()) offsets.read("a", partition, first);
  offsets.accepted("a", 0, 8);
  offsets.accepted("a", 1, 4);
  offsets.committed(new Map([[own0!, 6]]));
  const again = new Map([
    [own0, 6],
    [own1, 3],
  ]);
  // The sink has accepted no record of partition 2, so this partition has no offset to commit. But its records were read from offset 7 on, so reading has to
  // begin there again.
  expect(offsets.rewind()).toEqual(new Map([...again, [own2, 7]]));
  expect(offsets.current()).toEqual(again);
  offsets.seeked(a1, 0);
  expect(offsets.current().get(own1!)).toBe(0);
});

test("nothing is committed for a partition that a recreated topic no longer has", () => {
  const offsets = new SinkOffsets();
  for (const { partition, topic } of offsets.open([a0, a1])) offsets.accepted(topic, partition, 5);
  expect(offsets.toCommit(offsets.current(), () => 1)).toEqual({ offsets: new Map([[a0, 5]]), ignored: [] });
  expect(offsets.toCommit(offsets.current(), () => undefined).offsets.size).toBe(2);
});
