import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { allTopics } from "../base/index.ts";
import { problemLines } from "../inventory/test-support/steps.ts";
import { type Fakes, outage, refusal, startMs, withFakes } from "../test-support/fake-cluster.ts";
import { CutKeeper } from "./cut-keeper.ts";
import { Follower } from "./follower.ts";
import { promoteForced, standbyTopics } from "./promote.ts";
import { Standby, type StandbyOptions } from "./standby.ts";

const start = ({ logger, source, target }: Fakes, more: Partial<StandbyOptions> = {}) =>
  Standby.start({ source: source.options, target: target.options, logger, ...more });
const subjectsOf = ({ status }: Standby) => status.problems.map(({ subject }) => subject);

test(
  "the status has the slowest topic first, and outlasts the process",
  withFakes(async (fakes) => {
    const { logged, parts, source, target, wait } = fakes;
    source.write("a", 2).epoch = 3;
    source.add("b", { partitions: 2 });
    source.addAcls("allow ana read topic:a");
    const standby = await start(fakes);
    await wait(650);
    source.write("b", 4);
    source.faults["fetch b"] = refusal;
    await wait(1_500);
    expect(standby.status).toMatchInlineSnapshot(`
  {
    "behindCount": 4,
    "completeMs": 36000700,
    "copiesAcls": true,
    "groupsMs": 36001600,
    "intervalMs": 1000,
    "isStopped": false,
    "knowsCuts": true,
    "problems": [
      {
        "kind": "missing",
        "repair": "give the user the permission, or leave the topic out with --exclude",
        "subject": "failing:TOPIC_AUTHORIZATION_FAILED",
        "text": "Copying fails for b-0. b-0: not authorized for the topic (TOPIC_AUTHORIZATION_FAILED)",
      },
    ],
    "selection": {
      "excluded": [],
      "topics": [],
    },
    "sourceAddress": "east:1",
    "sourceEpochMax": 3,
    "topicCount": 2,
    "topics": [
      {
        "behindCount": 4,
        "completeMs": 36000700,
        "name": "b",
        "partitionCount": 2,
        "stoppedCount": 1,
      },
      {
        "behindCount": 0,
        "completeMs": 36002200,
        "name": "a",
        "partitionCount": 1,
        "stoppedCount": 0,
      },
    ],
    "updatedMs": 36002250,
  }
`);
    expect([standby.sourceId, standby.copiedBytes, target.acls.size, logged]).toEqual([
      "east",
      138,
      1,
      [expect.stringContaining("fails for b-0")],
    ]);
    const { state } = await parts();
    expect(state.tables.standby.get("east")).toMatchObject({ isStopped: false, updatedMs: startMs + 2_100 });
    await standby.close();
    expect([
      (await state.read()).tables.standby.get("east")?.isStopped,
      source.closedCount,
      target.closedCount,
    ]).toEqual([true, 1, 1]);
    await state.raise("east", { subject: "old", kind: "missing", text: "Lost." });
    source.logOf("a").epoch = 0;
    source.add("c");
    target.faults.create = refusal;
    const next = await start(fakes);
    expect(next.status).toMatchObject({
      sourceEpochMax: 3,
      completeMs: null,
      groupsMs: standby.status.groupsMs,
      problems: [{ subject: "refused:c" }],
    });
    target.faults.write = outage;
    await next.close();
    expect(logged.slice(1)).toMatchInlineSnapshot(`
  [
    "Lost.",
    "The standby cannot create or change the topic c: west: no (TOPIC_AUTHORIZATION_FAILED)",
    "the standby's end could not be reported",
  ]
`);
  }),
);

test(
  "a standby that cannot start closes its connections",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    delete target.settings["blumfeld.producer.id.min"];
    await expect(start(fakes)).rejects.toThrow("west:1 cannot keep");
    expect([source.closedCount, target.closedCount]).toEqual([1, 1]);
    await expect(start(fakes, { keyFiles: { source: "missing.key" } })).rejects.toThrow("missing.key is missing");
  }),
);

test(
  "offsets are committed when they change, after a failure, and every hour",
  withFakes(async (fakes) => {
    const { leap, source, target, wait } = fakes;
    source.write("a", 3);
    source.commit("g", "a", 1);
    const standby = await start(fakes);
    const commits = async () => {
      await wait(1_010);
      return target.takeChanges().filter((line) => line.startsWith("commit"));
    };
    expect([await commits(), await commits()]).toEqual([["commit g a-0 at 1"], []]);
    source.commit("g", "a", 2);
    for (const code of [outage, "FENCED_STATE_EPOCH", refusal] as const) {
      target.faults.commit = code;
      expect([await commits(), subjectsOf(standby), standby.status.groupsMs]).toEqual([
        [],
        code === refusal ? ["groups"] : [],
        startMs + 2_100,
      ]);
    }
    target.faults = {};
    expect([await commits(), subjectsOf(standby)]).toEqual([["commit g a-0 at 2"], []]);
    leap(3_600_000);
    expect(await commits()).toHaveLength(1);
    source.groups.clear();
    await commits();
    source.commit("g", "a", 2);
    expect(await commits()).toHaveLength(1);
  }),
);

test(
  "the offsets do not count as copied while a group of the source is unavailable",
  withFakes(async (fakes) => {
    const { source, wait } = fakes;
    source.write("a", 3);
    source.commit("g", "a", 1);
    const error = { retriable: true, message: "no" };
    source.stub({ listOffsetsOfGroups: vi.fn().mockResolvedValue([{ groupId: "g", error, offsets: [] }]) });
    const standby = await start(fakes);
    await wait(60_000);
    expect(standby.status.groupsMs).toBeNull();
    error.retriable = false;
    await wait(5_000);
    expect([standby.status.groupsMs, subjectsOf(standby)]).toEqual([expect.any(Number), ["groups"]]);
  }),
);

test(
  "an outage is a problem after 30 s, and is forgotten when it ends",
  withFakes(async (fakes) => {
    const { leap, source, wait } = fakes;
    source.write("a");
    const standby = await start(fakes);
    const after = async (ms: number) => {
      leap(ms);
      await wait(2_600);
      return subjectsOf(standby);
    };
    source.faults.connect = outage;
    expect([await after(0), await after(24_000)]).toEqual([[], []]);
    await after(5_000);
    expect(problemLines(standby.status.problems)).toMatchInlineSnapshot(`
  [
    "doubtful failing:topics: The standby cannot copy or write the topics: east: no (REQUEST_TIMED_OUT) [Check whether the broker is overloaded; raise requestTimeoutMs if it is only slow.]",
    "doubtful failing:records: The standby cannot copy or write the records: east: no (REQUEST_TIMED_OUT) [Check whether the broker is overloaded; raise requestTimeoutMs if it is only slow.]",
    "doubtful failing:groups' offsets: The standby cannot copy or write the groups' offsets: east: no (REQUEST_TIMED_OUT) [Check whether the broker is overloaded; raise requestTimeoutMs if it is only slow.]",
    "missing failing:REQUEST_TIMED_OUT: Copying fails for a-0. east: no (REQUEST_TIMED_OUT)",
  ]
`);
    source.faults = {};
    expect(await after(0)).toEqual([]);
    source.faults.connect = outage;
    expect(await after(0)).toEqual([]);
  }),
);

test(
  "a refusal ends the standby after 30 s only if it concerns all partitions",
  withFakes(async (fakes) => {
    const { leap, source, target, wait } = fakes;
    source.write("a");
    source.write("b");
    source.faults["fetch a"] = refusal;
    const onEnd = vi.fn();
    const standby = await start(fakes);
    standby.ended.catch(onEnd);
    const endsAfter = async (ms: number, faults: typeof source.faults) => {
      source.faults = faults;
      await wait(700);
      leap(ms);
      await wait(700);
      return onEnd.mock.calls.length > 0;
    };
    expect(await endsAfter(30_000, { "fetch a": refusal, describe: "INVALID_REQUEST" })).toBe(false);
    expect(await endsAfter(30_000, { "fetch a": refusal, describe: "INVALID_REQUEST" })).toBe(false);
    expect([await endsAfter(20_000, { list: refusal }), subjectsOf(standby).includes("failing:records")]).toEqual([
      false,
      true,
    ]);
    expect([
      await endsAfter(0, {}),
      await endsAfter(20_000, { list: refusal }),
      await endsAfter(10_000, { list: refusal }),
    ]).toEqual([false, false, true]);
    expect(onEnd.mock.calls).toMatchObject([
      [{ nextStep: expect.stringContaining("allow the user Read"), cause: { code: refusal } }],
    ]);
    source.faults = {};
    source.add("late");
    await wait(3_000);
    expect(target.stored.has("late")).toBe(false);
  }),
);

test(
  "another cluster at the source's address ends the standby",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    source.write("a");
    const standby = await start(fakes);
    source.name = "north";
    source.timers.after(2_600, () => leap(30_000));
    await expect(standby.ended).rejects.toMatchObject({
      nextStep: expect.stringContaining("the same clusters as before"),
    });
  }),
);

test(
  "a standby without topics copies no ACLs, and ends if it may not look for topics",
  withFakes(async (fakes) => {
    const { leap, source, target, wait } = fakes;
    source.addAcls("allow ana read topic:a");
    const standby = await start(fakes);
    await wait(10);
    source.faults.connect = "CLUSTER_AUTHORIZATION_FAILED";
    source.timers.after(2_600, () => leap(30_000));
    await expect(standby.ended).rejects.toThrow("the standby has stopped");
    expect(target.acls.size).toBe(0);
  }),
);

test(
  "deletions and new topics are followed within seconds, and a stuck promotion is reported",
  withFakes(async (fakes) => {
    const { leap, parts, source, target, wait } = fakes;
    const log = source.write("a", 3);
    source.write("b");
    const standby = await start(fakes);
    await wait(150);
    log.start = 2;
    source.write("young");
    await wait(1_800);
    expect([target.logOf("a").start, target.stored.has("young")]).toEqual([0, false]);
    await wait(1_900);
    expect([target.logOf("a").start, target.logOf("young").end, subjectsOf(standby)]).toEqual([2, 1, []]);
    target.stored.get("b")!.configs["blumfeld.follows"] = "promoting:east:east2";
    await wait(2_000);
    expect(subjectsOf(standby)).toEqual([]);
    leap(30_000);
    await wait(2_000);
    expect(problemLines(standby.status.problems)).toMatchInlineSnapshot(`
  [
    "missing promoting: The promotion of b has not finished. Until it has, the standby does not copy these topics. [if that command has ended, run \`blum standby promote\` again]",
  ]
`);
    await promoteForced(target, (await parts()).state, await standbyTopics(target, allTopics));
    source.write("a", 2);
    source.write("b");
    await wait(2_000);
    expect(problemLines(standby.status.problems)).toMatchInlineSnapshot(`
  [
    "missing both-written: The old cluster at east:1 has 3 offsets of a, b that this cluster lacks. They were written before a forced switch, or by producers that still write there. [move all producers to this cluster; \`blum standby reverse\` then saves these records]",
  ]
`);
  }),
);

test(
  "a slow step rests four times as long, but at most ten pauses, and a closed standby ends at once",
  withFakes(async (fakes) => {
    const { source, timed, wait } = fakes;
    source.write("a");
    const begins: number[] = [];
    const durations = [0, 200, 2_000];
    vi.spyOn(CutKeeper.prototype, "read").mockImplementation(async () => {
      begins.push(source.clock.wallMs() - startMs);
      if (durations.length === 0) throw source.failure(outage);
      await wait(durations.shift()!);
    });
    const standby = await start(fakes);
    await wait(9_600);
    expect([begins, await timed(standby.close())]).toEqual([
      [100, 600, 1_600, 8_600, 9_600],
      [undefined, 0],
    ]);
  }),
);

test(
  "starts are read every 2 s, and a failed append looks for the leader for at most 4 s",
  withFakes(async (fakes) => {
    const { source, target, wait } = fakes;
    source.write("a");
    const copy = vi.spyOn(Follower.prototype, "copy");
    await start(fakes);
    await wait(2_050);
    expect(copy.mock.calls.flatMap(([, withStarts], round) => (withStarts ? [round] : []))).toEqual([0, 20]);
    const request = vi.spyOn(target.admin, "request");
    source.write("a");
    target.faults.append = outage;
    target.healAfter(100);
    await wait(400);
    expect(request.mock.calls.filter(([, key]) => key === ApiKey.Metadata).map((call) => call[3])).toEqual([
      { timeoutMs: 4_000 },
    ]);
  }),
);

test(
  "a refused topic is a problem for as long as it is refused",
  withFakes(async (fakes) => {
    const { source, target, wait } = fakes;
    source.add("a");
    target.faults.create = refusal;
    const standby = await start(fakes);
    await wait(10);
    expect(subjectsOf(standby)).toEqual(["refused:a"]);
    target.faults = {};
    await wait(2_200);
    expect(subjectsOf(standby)).toEqual([]);
  }),
);

test(
  "a topic that is copied again gets its offsets again, also beside a name that is taken",
  withFakes(async (fakes) => {
    const { source, target, wait } = fakes;
    for (const cluster of [source, target]) cluster.write("taken");
    source.write("a");
    source.commit("g", "a", 1);
    await start(fakes);
    await wait(1_950);
    target.add("a", target.stored.get("a"));
    target.write("a");
    await wait(1_100);
    expect(target.changes.filter((line) => line.startsWith("commit"))).toHaveLength(2);
  }),
);

test(
  "refused offsets stay a problem while the next cut waits for its records",
  withFakes(async (fakes) => {
    const { source, target, wait } = fakes;
    source.write("a");
    source.commit("g", "a", 1);
    target.faults.commit = refusal;
    const standby = await start(fakes);
    await wait(450);
    source.write("a");
    source.faults.fetch = outage;
    await wait(600);
    expect(subjectsOf(standby)).toEqual(["groups"]);
  }),
);

test(
  "the outage before a refusal does not count towards its 30 s",
  withFakes(async (fakes) => {
    const { leap, source, wait } = fakes;
    source.write("a");
    const onEnd = vi.fn();
    (await start(fakes)).ended.catch(onEnd);
    for (const faults of [{ connect: outage }, { list: refusal }] as (typeof source.faults)[]) {
      source.faults = faults;
      await wait(700);
      expect(onEnd).not.toHaveBeenCalled();
      leap(30_000);
    }
    await wait(700);
    expect(onEnd).toHaveBeenCalledOnce();
  }),
);
