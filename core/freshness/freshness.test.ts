// The states of steps and pipelines, and a simulation in which every claimed time is compared with the records.
import { describe, expect, test } from "vitest";
import { seededRandom } from "../base/index.ts";
import { absentStep, Evidence, fetchSteps, InputProgress, type Mark, Pipelines, type Step } from "./index.ts";

const second = 1000;

function world() {
  const clock = { nowMs: 0, wallMs: () => clock.nowMs };
  const task = () => new Evidence(clock);
  /** Lets time pass. Every five seconds, these tasks prove that they are current. */
  const pass = (seconds: number, proving: readonly Evidence[] = [], partitions?: Mark["partitions"]): void => {
    for (let left = seconds; left > 0; left--) {
      clock.nowMs += second;
      if (clock.nowMs % 5000 === 0) for (const one of proving) one.prove({ timeMs: clock.nowMs - 10, partitions });
    }
  };
  const last = (...steps: Step[]) => new Pipelines(steps, clock.nowMs).of(steps.at(-1)!);
  return { clock, task, pass, last };
}

/** The step `b` reads the topics that `more` names, and writes the topic `b`. */
const step = (name: string, tasks: readonly Evidence[], more: Partial<Step> = {}): Step => ({
  kind: "job",
  name,
  reads: [],
  writes: [name],
  stageCount: 1,
  obstacle: null,
  losses: [],
  tasks: tasks.map((task) => task.report()),
  ...more,
});

describe("one step", () => {
  test("is starting until its first proof, and stalled if none comes", () => {
    const { last, pass, task } = world();
    const a = task();
    pass(40);
    expect(last(step("a", [a]))).toMatchObject({ state: "starting", isCurrent: false, completeUpToMs: null });
    pass(1);
    expect(last(step("a", [a]))).toMatchObject({ state: "stalled", heldBackBy: { reason: "It makes no progress." } });
    expect(last(step("a", [])).state).toBe("unknown");
  });

  test("is current for 40 seconds and its own interval after a proof", () => {
    const { last, pass, task } = world();
    const a = task();
    a.intervalMs = 60_000;
    a.prove({ timeMs: 0 });
    pass(100);
    expect(last(step("a", [a]))).toEqual({ state: "current", isCurrent: true, completeUpToMs: 0 });
    pass(1);
    a.waitReason = "It waits.";
    const heldBackBy = { kind: "job", name: "a", reason: "It waits." };
    expect(last(step("a", [a]))).toEqual({ state: "stalled", isCurrent: false, completeUpToMs: 0, heldBackBy });
    a.onProgress();
    expect(last(step("a", [a]))).toMatchObject({ state: "behind", heldBackBy });
  });

  test("is as far as its slowest task", () => {
    const { last, pass, task } = world();
    const [quick, stuck] = [task(), task()] as const;
    pass(5, [quick]);
    expect(last(step("a", [quick, stuck])).completeUpToMs).toBeNull();
    pass(5, [quick, stuck]);
    pass(60, [quick]);
    expect(last(step("a", [quick, stuck]))).toMatchObject({ state: "stalled", completeUpToMs: 9990 });
  });

  test("stands still from the moment at which a partition has no task", () => {
    const { last, pass, task } = world();
    const tasks = [task(), task()];
    pass(100, tasks, { own: 1, all: 2 });
    pass(100, tasks, { own: 1, all: 3 });
    const held = last(step("a", tasks));
    expect(held).toMatchObject({
      state: "behind",
      heldBackBy: { reason: expect.stringContaining("none of its tasks") },
    });
    expect(held.completeUpToMs).toBeGreaterThan(95_000);
    expect(held.completeUpToMs).toBeLessThan(100_000);
    pass(600, tasks, { own: 1, all: 3 });
    expect(last(step("a", tasks))).toMatchObject({ state: "stalled", completeUpToMs: held.completeUpToMs });
  });

  test("needs one more proof for each repartition topic", () => {
    const { last, pass, task } = world();
    const a = task();
    pass(20, [a]);
    expect(last(step("a", [a], { stageCount: 3 })).completeUpToMs).toBe(9990);
    pass(300);
    pass(5, [a]);
    const heldBackBy = { reason: "It is catching up." };
    expect(last(step("a", [a], { stageCount: 2 }))).toMatchObject({
      state: "behind",
      completeUpToMs: 19_990,
      heldBackBy,
    });
  });

  test("is incomplete from the tenth dropped record in a row, also across a restart, until it keeps one", () => {
    const { last, pass, task } = world();
    const a = task();
    pass(5, [a]);
    const stateAfter = (read: number, dropped: number) => {
      a.onTotals(read, dropped);
      return last(step("a", [a])).state;
    };
    const states = [stateAfter(100, 50), stateAfter(109, 59), stateAfter(1, 1), stateAfter(1, 1), stateAfter(2, 1)];
    expect(states).toEqual(["current", "current", "incomplete", "incomplete", "current"]);
  });

  test("claims no time from before the clock stepped back", () => {
    const { clock, last, pass, task } = world();
    pass(7200);
    const a = task();
    pass(5, [a]);
    clock.nowMs = 0;
    a.prove({ timeMs: 7_206_000 });
    expect(last(step("a", [a]))).toMatchObject({ state: "starting", completeUpToMs: null });
    pass(45);
    expect(last(step("a", [a])).state).toBe("stalled");
    pass(5, [a]);
    a.prove({ timeMs: 3 });
    expect(last(step("a", [a]))).toMatchObject({ state: "current", completeUpToMs: 49_990 });
  });

  test("keeps a bounded history, however unsteady it is", () => {
    const { pass, task } = world();
    const a = task();
    for (let outage = 0; outage < 50; outage++) {
      pass(60);
      pass(5, [a]);
    }
    expect(a.report().proofs).toHaveLength(32);
  });
});

describe("a pipeline", () => {
  test("names its stalled source, and is behind until the results of the outage have passed", () => {
    const { last, pass, task } = world();
    const [a, b] = [task(), task()] as const;
    const both = () => last(step("a", [a]), step("b", [b], { reads: ["a"] }));
    pass(5, [a, b]);
    expect(both().state).toBe("starting");
    pass(5, [a, b]);
    pass(3600, [b]);
    expect(both()).toMatchObject({ state: "stalled", completeUpToMs: 9990, heldBackBy: { name: "a" } });
    pass(5, [a, b]);
    expect(both()).toMatchObject({ state: "behind", completeUpToMs: 9990, heldBackBy: { name: "b" } });
    pass(5, [a, b]);
    expect(both()).toMatchObject({ state: "current", completeUpToMs: 3_614_990 });
  });

  test("remembers for a day how far the source was when the next step was paused", () => {
    const { last, pass, task } = world();
    const [a, b] = [task(), task()] as const;
    pass(1000, [a, b]);
    pass(86_400, [a]);
    const paused = step("b", [b], { reads: ["a"], obstacle: { state: "paused", reason: "It is paused." } });
    expect(last(step("a", [a]), paused)).toMatchObject({ state: "paused", completeUpToMs: 994_980 });
    expect(a.report().proofs).toHaveLength(7);
  });

  test("has a loss only behind the topic that lacks data", () => {
    const { last, pass, task } = world();
    const a = task();
    pass(20, [a]);
    const source = step("a", [a], { writes: ["x", "y"], losses: [{ reason: "Lost.", topics: ["x"] }] });
    const lost = { state: "incomplete", completeUpToMs: null, heldBackBy: { name: "a", reason: "Lost." } };
    expect(last(source)).toMatchObject(lost);
    expect(last(source, step("b", [a], { reads: ["x"] }), step("c", [a], { reads: ["b"] }))).toMatchObject(lost);
    const other = step("b", [a], { reads: ["y"] });
    expect(last(source, other).state).toBe("current");
    expect(last({ ...source, losses: [{ reason: "Lost.", topics: null }] }, other)).toMatchObject(lost);
  });

  test("may have a cycle, and has the worst state of its steps", () => {
    const { clock, last, pass, task } = world();
    const a = task();
    pass(20, [a]);
    const cycle = [step("a", [a], { reads: ["b", "x"] }), step("b", [a], { reads: ["a"] })];
    expect(last(...cycle).state).toBe("current");
    const writers = (["paused", "stalled", "behind"] as const).map((state) => ({
      ...absentStep("connector", state, { state, reason: "" }),
      writes: ["x"],
    }));
    const pipelines = new Pipelines([...writers, ...cycle], clock.nowMs);
    expect(pipelines.find("job", "b")?.heldBackBy?.name).toBe("stalled");
    expect(pipelines.find("connector", "b")).toBeNull();
  });
});

test("the times of a service with another clock are converted", async () => {
  const { clock, pass, task } = world();
  const a = task();
  pass(5, [a]);
  const report = { nowMs: clock.nowMs, steps: [step("a", [a])] };
  for (const byMs of [-3000, 3000]) {
    const [converted] = (await fetchSteps({ wallMs: () => 5000 + byMs }, async () => report))!;
    const proofs = [{ timeMs: 4990 + byMs, provenMs: 5000 + byMs }];
    expect(converted!.tasks).toMatchObject([{ startedMs: byMs, movedMs: 5000 + byMs, proofs }]);
  }
  const timesMs = [4000, 6000];
  expect(await fetchSteps({ wallMs: () => timesMs.shift()! }, async () => report)).toEqual(report.steps);
  for (const other of [null, { nowMs: 1 }, { steps: [] }])
    expect(await fetchSteps(clock, async () => other)).toBeNull();
});

test.each([1, 2, 3, 4, 5, 6])(
  "no output of a diamond with outages lacks a record from before its time (seed %i)",
  (seed) => {
    const random = seededRandom(seed);
    const { clock, task } = world();
    /** Each record is the time at which it entered the pipeline. */
    const logs: Record<string, number[]> = { in: [], a: [], b: [], c: [] };
    const copiers = Object.entries({ a: ["in"], b: ["a"], c: ["a", "b"] }).map(([name, reads]) => {
      const evidence = task();
      const positions = reads.map((topic) => ({ topic, partition: 0, offset: 0 }));
      return { name, reads, evidence, positions, input: new InputProgress(evidence), resumesMs: 0 };
    });
    const countBefore = (topic: string, timeMs: number) => logs[topic]!.filter((each) => each < timeMs).length;
    const states = new Set<string>();
    let state = "";
    for (let round = 0; round < 500; round++) {
      const isCalm = round > 400;
      if (!isCalm && random.below(3) > 0) logs.in!.push(clock.nowMs++);
      for (const copier of copiers) {
        const { evidence, input, name, positions } = copier;
        clock.nowMs += 1 + random.below(2000);
        if (!isCalm && random.below(80) === 0) copier.resumesMs = clock.nowMs + random.below(150_000);
        const ends = positions.map((place) => ({ ...place, offset: logs[place.topic]!.length }));
        input.onMark({ timeMs: clock.nowMs++, ends }, positions);
        if (clock.nowMs < copier.resumesMs) continue;
        for (const place of positions) {
          const records = logs[place.topic]!.slice(place.offset, place.offset + random.below(8));
          logs[name]!.push(...records);
          place.offset += records.length;
        }
        const mark = input.passed(positions);
        if (mark !== null) evidence.prove(mark);
      }
      const steps = copiers.map(({ evidence, name, reads }) => step(name, [evidence], { reads }));
      const freshness = new Pipelines(steps, clock.nowMs).find("job", "c")!;
      const claimedMs = freshness.completeUpToMs ?? 0;
      expect(countBefore("c", claimedMs)).toBe(2 * countBefore("in", claimedMs));
      state = freshness.state;
      states.add(state);
    }
    expect(states).toContain("stalled");
    expect(state).toBe("current");
  },
);

test("the slower of two branches decides how far their source counts, in either order", () => {
  const { last, pass, task } = world();
  const [quick, slow] = [task(), task()] as const;
  pass(10, [quick, slow]);
  pass(20, [quick]);
  const steps = [
    step("a", [quick], { reads: ["a"] }),
    step("b", [quick], { reads: ["a"] }),
    step("c", [slow], { reads: ["a"] }),
  ];
  for (const reads of [
    ["b", "c"],
    ["c", "b"],
  ])
    expect(last(...steps, step("d", [quick], { reads })).completeUpToMs).toBe(4990);
});

test("an output has the weakest guarantee of its steps, and names the one that nobody has asked for", () => {
  const { last } = world();
  const exact = { level: "exactly-once" } as const;
  const asked = { level: "at-least-once" } as const;
  const unasked = { ...asked, reason: "It lacks a permission." };
  const after = (first: Step["guarantee"], second: Step["guarantee"]) => {
    const { guarantee, repeatedBy } = last(
      step("a", [], { guarantee: first }),
      step("b", [], { guarantee: second, reads: ["a"] }),
    );
    return [guarantee, repeatedBy?.name];
  };
  expect(after(exact, exact)).toEqual(["exactly-once", undefined]);
  expect(after(asked, exact)).toEqual(["at-least-once", "a"]);
  expect(after(unasked, asked)).toEqual(["at-least-once", "a"]);
  expect(after(asked, unasked)).toEqual(["at-least-once", "b"]);
  expect(after(undefined, exact)).toEqual([undefined, undefined]);
});
