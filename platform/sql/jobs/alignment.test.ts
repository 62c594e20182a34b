import { expect, test } from "vitest";
import { type AlignedSource, align } from "./alignment.ts";

function sourceOf(group: string, watermarks: Readonly<Record<string, number>>, held: string[] = []): AlignedSource {
  return {
    feed: { watermarks: new Map(Object.entries(watermarks)) },
    source: {
      alignment: { group, driftMsMax: 100, intervalMs: 1000 },
      hasBacklog: (split) => split !== "quiet",
      holdBack: (splits) => void held.push(...splits),
    },
  };
}

test("a split waits for the slowest one of its group that has unread records", () => {
  const held: string[] = [];
  const own = sourceOf("g", { near: 1100, far: 1101, quiet: 0, fresh: Number.NEGATIVE_INFINITY }, held);
  align(own, [own, sourceOf("g", { slow: 1000 }), sourceOf("other", { slower: 0 })]);
  expect(held).toEqual(["far"]);
});
