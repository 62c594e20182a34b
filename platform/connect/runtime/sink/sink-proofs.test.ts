// A sink task proves a time only when the other system has the records from before it.
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import type { SinkTask } from "../../api/connector.ts";
import { TaskCounts } from "../base/task-counts.ts";
import { Secrets } from "../config/secrets.ts";
import { SinkOffsets } from "./sink-offsets.ts";
import { SinkProofs } from "./sink-proofs.ts";

const place = { topic: "a", partition: 0 };

/** The partition has five records and the marker of their transaction, and `put` has accepted the records. */
function sink(methods: Partial<SinkTask>) {
  const time = new VirtualTime();
  const counts = new TaskCounts(time);
  const offsets = new SinkOffsets();
  offsets.open([place]);
  offsets.read("a", 0, 0);
  offsets.accepted("a", 0, 5);
  const ends = [{ ...place, offset: 6 }];
  const cluster = { markCount: 0, refusal: "" };
  const inputEnds = async () => {
    cluster.markCount++;
    if (cluster.refusal !== "") throw new Error(cluster.refusal);
    return { timeMs: time.wallMs(), ends };
  };
  const control = { clock: time, timers: time, secrets: new Secrets(["open sesame"]) };
  const consumer = { inputEnds, positions: () => ends };
  const proofs = new SinkProofs({ consumer, control, counts, commitIntervalMs: 60_000 }, offsets);
  proofs.start({ put() {}, ...methods });
  const later = async () => {
    await time.advance(5000);
    proofs.onSettled();
    return counts.evidence.report();
  };
  return { cluster, counts, later, offsets, proofs, time };
}

test.each<Partial<SinkTask>>([{ flush() {} }, { preCommit: async (offsets) => offsets }])(
  "a sink with %o has to commit all its records, but not the marker",
  async (methods) => {
    const { later, offsets } = sink({ ...methods, writeIntervalMs: 7 });
    expect(await later()).toMatchObject({ proofs: [], intervalMs: 60_007 });
    offsets.committed(new Map([[place, 4]]));
    expect((await later()).proofs).toEqual([]);
    offsets.committed(new Map([[place, 5]]));
    expect((await later()).proofs).toHaveLength(1);
  },
);

test("a sink that writes in put needs no commit, and reports skipped records", async () => {
  const { counts, later } = sink({});
  counts.onBatch(5, 0);
  counts.errors.recordsSkipped = 5;
  expect(await later()).toMatchObject({ proofs: [{}], intervalMs: 0, droppedInRow: 5 });
});

test("marks continue after an error, which is shown without secrets, and end with the run", async () => {
  const { cluster, later, proofs } = sink({});
  cluster.refusal = "open sesame is wrong";
  expect((await later()).waitReason).toMatch(/topics: \S+ is wrong$/);
  cluster.refusal = "";
  expect((await later()).proofs).toHaveLength(1);
  proofs.stop();
  cluster.markCount = 0;
  await later();
  expect(cluster.markCount).toBe(0);
});

test.each([
  [undefined, 3, true],
  [undefined, 5, false],
  [1000, 3, false],
])(
  "with a write interval of %s, a flush of %i of 5 records counts as progress: %s",
  async (writeIntervalMs, offset, counts) => {
    const { later, proofs } = sink({ flush() {}, writeIntervalMs });
    const { movedMs } = await later();
    proofs.onFlushed(new Map([[place, 5]]), new Map([[place, offset]]));
    expect((await later()).movedMs > movedMs).toBe(counts);
  },
);

test("a sink looks for a passed mark at most four times a second, and keeping a fifth ends a row of drops", async () => {
  const { counts, later, offsets, proofs, time } = sink({ flush() {} });
  counts.onBatch(5, 0);
  counts.errors.recordsSkipped = 4;
  expect(await later()).toMatchObject({ intervalMs: 60_000, droppedInRow: 0 });
  offsets.committed(new Map([[place, 5]]));
  for (const [proofCount, waitMs] of [249, 1].entries()) {
    await time.advance(waitMs);
    proofs.onSettled();
    expect(counts.evidence.report().proofs).toHaveLength(proofCount);
  }
});
