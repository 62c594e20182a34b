// Where the leader of a classic group places tasks and their copies.
import { randomUuid, seededRandom } from "@blumfeld/core/base";
import { readConsumerAssignment } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { dataVersion, readAssignmentData, readMemberData, runningTask, writeMemberData } from "./assignor-data.ts";
import { assignTasks } from "./leader.ts";

const random = seededRandom(1);
const sources = [{ id: "0", isStateful: true, topics: [{ name: "in", partitionCount: 6 }] }];

/** `offsets`: for each partition of which the member has state, how far that is. */
function member(memberId: string, offsets: Readonly<Record<number, number>> = {}, rack?: string) {
  const tasks = Object.entries(offsets).map(([at, each]) => ({
    subtopology: "0",
    partition: Number(at),
    offsets: each,
  }));
  const owned = new Set(tasks.flatMap((task) => (task.offsets === runningTask ? [`in-${task.partition}`] : [])));
  const versions = { version: dataVersion, latestVersion: dataVersion };
  const data = { ...versions, processId: randomUuid(random), endpoint: null, errorCode: 0, rack, tasks };
  return { ...readMemberData(writeMemberData(data)), memberId, owned };
}

function assigned(members: ReturnType<typeof member>[], standbyCount = 0) {
  const ends = new Map([0, 1, 2, 3, 4, 5].map((partition) => [`0_${partition}`, 1000]));
  const assignments = assignTasks(members, sources, standbyCount, { ends, lagMax: 10, countMax: 2, probeMs: 77 });
  return [...assignments.values()].map((bytes) => {
    const { active, nextRebalanceMs, standby } = readAssignmentData(readConsumerAssignment(bytes).userData!);
    const [actives, standbys] = [active, standby].map((tasks) => tasks.map(({ partition }) => partition).sort());
    return { active: actives!, standby: standbys!, nextRebalanceMs };
  });
}

test("a task moves only when its copy has caught up, and two warm up at a time", () => {
  const all = [0, 1, 2, 3, 4, 5];
  const old = member("old", Object.fromEntries(all.map((partition) => [partition, runningTask])));
  expect(assigned([old, member("new")])).toEqual([
    { active: all, standby: [], nextRebalanceMs: null },
    { active: [], standby: [3, 4], nextRebalanceMs: 77 },
  ]);
  expect(assigned([old, member("new", { 3: 990, 4: 989 })])).toMatchObject([
    { active: [0, 1, 2, 4, 5] },
    { active: [], standby: [3, 4, 5] },
  ]);
  // Tasks that nobody runs cannot wait.
  expect(assigned([member("new")])).toMatchObject([{ active: all }]);
});

test("the copy of a task is in another rack than the task", () => {
  const racks = ["east", "east", "east", "west"];
  const shares = assigned(
    racks.map((rack, index) => member(`${index}`, {}, rack)),
    1,
  );
  for (let partition = 0; partition < 6; partition++) {
    const holders = racks.filter((_, index) =>
      [...shares[index]!.active, ...shares[index]!.standby].includes(partition),
    );
    expect(holders).toEqual(["east", "west"]);
  }
});
