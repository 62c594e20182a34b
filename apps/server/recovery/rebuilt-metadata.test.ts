// Which replicas a partition has after a recovery from node 1, and which of them are trusted.
import { directoryUnassigned } from "@blumfeld/core/controller";
import { expect, test } from "vitest";
import { isLedHere, rebuildPartitions } from "./rebuilt-metadata.ts";

const folder = { topicId: "id", topic: "renamed", partition: 0, isStray: false, endOffset: 1, lastEpoch: 7 };
const moving = { addingReplicas: [1], removingReplicas: [2] };

function rebuilt(before: object, remains: object, isElrEnabled = true) {
  const usual = {
    replicas: [2, 3, 1],
    leader: -1,
    isr: [],
    elr: [],
    lastKnownElr: [],
    leaderEpoch: 0,
    partitionEpoch: 6,
  };
  const topic = { id: "id", partitions: [{ ...usual, ...moving, ...before }] };
  const topics = { byId: new Map([["id", topic]]), byName: new Map([["orders", topic]]) };
  const image = { topics, features: { isElrEnabled } };
  const all = { image, nodeId: 1, folders: [folder], survivors: [], without: [], heirId: 9, ...remains };
  return rebuildPartitions(all as never)[0]!;
}

test.each([
  ["leads", { leader: 2, isr: [2, 1] }, {}, [1], 1],
  ["leads", { elr: [1] }, {}, [1], 1],
  ["leads-behind", { isr: [2], lastKnownElr: [1] }, {}, [1], 1],
  ["leads-behind", { isr: [1] }, { folders: [{ ...folder, isStray: true }] }, [1], 1],
  ["compared", { leader: 3, isr: [1, 2, 3] }, { survivors: [3] }, [3, 1], 3],
  ["compared", { isr: [1], elr: [3] }, { survivors: [2, 3] }, [1], 1],
  ["compared", { elr: [3], lastKnownElr: [1] }, { survivors: [2, 3] }, [3], 3],
  ["compared", { lastKnownElr: [1] }, { survivors: [2, 3] }, [1], 1],
  ["compared", { leader: 1, isr: [1] }, { survivors: [3], folders: [] }, [3], 3],
  ["lost", { leader: 3, isr: [3] }, { folders: [] }, [3], 3],
])("%s: %j with %j", (outcome, before, remains, isr, likeliest) => {
  const isLed = outcome.startsWith("leads");
  const partition = rebuilt(before, remains);
  expect(partition).toMatchObject({
    outcome,
    fields: { leader: -1, isr: isLed ? isr : [], lastKnownElr: [likeliest] },
  });
  expect(rebuilt(before, remains, false).fields).toMatchObject({ isr, elr: [], lastKnownElr: [] });
  expect(isLedHere(partition.outcome)).toBe(isLed);
});

test.each([
  [[2, 1], {}, [2, 1], true],
  [[2, 3], {}, [2, 3, 1], true],
  [[2, 3], { without: [2], folders: [] }, [3], false],
  [[2, 3], { without: [2, 3], folders: [] }, [9], false],
])("the replicas %j with %j become %j", (before, remains, replicas, isMoveKept) => {
  expect(rebuilt({ replicas: before }, remains).fields).toMatchObject({
    replicas,
    directories: replicas.map(() => directoryUnassigned),
    ...(isMoveKept ? moving : { addingReplicas: [], removingReplicas: [] }),
  });
});

test("a folder with records is preferred, and the epochs pass all that are known", () => {
  const empty = { ...folder, endOffset: 0 };
  const fields = { leaderEpoch: 10_007, partitionEpoch: 10_006 };
  expect(rebuilt({}, { folders: [empty, folder] })).toMatchObject({ folder, fields });
  expect(rebuilt({ leaderEpoch: 8 }, { folders: [empty] })).toMatchObject({
    folder: empty,
    fields: { leaderEpoch: 10_008 },
  });
  expect(rebuilt({}, { folders: [] }).fields.leaderEpoch).toBe(10_000);
});
