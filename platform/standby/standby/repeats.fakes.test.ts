import { expect, test } from "vitest";
import { linesOf } from "../inventory/test-support/steps.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { checkRepeats } from "./repeats.ts";

test(
  "the source is asked why only while the standby is behind, and a queue needs deliveries in all partitions",
  withFakes(async ({ parts, source, target }) => {
    const all = await parts();
    source.held = null;
    const check = async (...groups: object[]) => linesOf(await checkRepeats(all, { groups: { groups } } as never));
    expect(await check()).toEqual([expect.stringMatching(/^warning transactions: .* Apache Kafka .*\[stop/)]);
    await all.state.write("standby", [["east", { knowsCuts: true } as never]]);
    await all.state.write("cut", [["east", { obstacle: null, hasJournal: false }]]);
    const queue = { id: "queue", isShare: true, positions: [{ deliveries: [] }] };
    expect(await check(queue, { id: "plain", positions: [{}] })).toEqual([
      expect.stringContaining("ok transactions:"),
      expect.stringContaining("ok queues:"),
    ]);
    target.commit("queue", "a", 1);
    expect((await check(queue, { ...queue, id: "half", positions: [{}, ...queue.positions] }))[1]).toMatch(
      /^warning queues: .* half, queue repeat/,
    );
  }),
);
