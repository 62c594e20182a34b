import type { Admin, OffsetSpec } from "@blumfeld/client";
import { expect, test } from "vitest";
import type { Place } from "./offsets.ts";
import { planOffsets, type ResetAim } from "./plan-offsets.ts";

/** A partition with the offsets 10 to 19, of which each has 100 times its offset as its timestamp. */
function lookUp(spec: OffsetSpec): number {
  if (typeof spec !== "object") return spec === "earliest" ? 10 : 20;
  return spec.timestamp > 1900 ? -1 : Math.max(10, Math.ceil(spec.timestamp / 100));
}
const listOffsets = async (asked: readonly (Place & { spec: OffsetSpec })[]) =>
  asked.map(({ partition, spec, topic }) => ({ topic, partition, offset: lookUp(spec) }));

test.each<[ResetAim<Place>, number]>([
  ["beginning", 10],
  ["end", 20],
  [15, 15],
  [3, 10],
  [99, 20],
  [-4, 16],
  [-50, 10],
  [{ timestamp: 1250 }, 13],
  [{ timestamp: 5000 }, 20],
  [(_, { end }) => end + 1, 20],
])("a reset to %j gives the offset %i, which is inside the log", async (aim, offset) => {
  const planned = await planOffsets({ listOffsets } as unknown as Admin, [{ topic: "orders", partition: 0 }], aim);
  expect(planned).toMatchObject([{ topic: "orders", partition: 0, first: 10, end: 20, offset }]);
});
