// Tests where a stored position continues, and how copies store their ancestors.
import { expect, test } from "vitest";
import { type Uuid, uuidZero } from "../base/index.ts";
import {
  ancestorsCharsMax,
  ancestorsProperty,
  ancestorsText,
  newTopicId,
  parseAncestors,
  shownAncestors,
} from "./log-ancestors.ts";
import {
  commitMetadataOf,
  compareLog,
  continuedOffset,
  divergenceOf,
  divergenceText,
  isAnotherLog,
  topicIdOfCommit,
} from "./log-identity.ts";

const copy = { id: "c", ...ancestorsProperty("followed;b:20,5;a:10,5;c:1,1") };

test.each([
  ["c", 0, "same", 15],
  ["", 0, "same", 15],
  [uuidZero, 0, "same", 15],
  ["followed", 7, "sameUpTo", 15],
  ["b", 0, "sameUpTo", 15],
  ["b", 1, "sameUpTo", 5],
  ["b", 2, "sameUpTo", 0],
  ["a", 0, "sameUpTo", 10],
  ["x", 0, "another", null],
])("offset 15 of %j, partition %i: %s, and continues at %s", (topicId, partition, kind, offset) => {
  expect(compareLog({ topicId, partition }, copy).kind).toBe(kind);
  expect(continuedOffset({ topicId, partition, offset: 15 }, copy)).toBe(offset);
  expect(isAnotherLog(topicId, copy)).toBe(offset === null);
});

test("brokers without ids have only the name", () => {
  expect(isAnotherLog("a", { id: uuidZero })).toBe(false);
});

test("a commit names its topic's id", () => {
  expect(["a", uuidZero].map(commitMetadataOf)).toEqual(["topic-id=a", ""]);
  expect(["topic-id=a", "something else", null].map(topicIdOfCommit)).toEqual(["a", "", ""]);
});

test("a copy shares no more with older ancestors than with its parent", () => {
  expect(ancestorsText("b", [8, 9, 3], parseAncestors("b;a:10,5;b:1,1")!)).toBe("b:8,9,3;a:8,5,0");
});

test("a text that is too long loses the oldest ancestors, and then the offsets", () => {
  const ends = Array<number>((ancestorsCharsMax - 2) / 2).fill(0);
  expect(ancestorsText("bb", ends, [{ id: "a", ends }])).toBe(`bb:${ends}`);
  expect(ancestorsText("bbb", ends, [])).toBe(`bbb:${ends.slice(0, -2)},?`);
  const copy = { id: "c", ancestors: parseAncestors(ancestorsText("bbb", ends, []))! };
  const divergenceIn = (partition: number) => divergenceOf({ topicId: "bbb", partition, offset: 7 }, copy);
  expect(divergenceIn(ends.length - 3)).toEqual({ offset: 7, nextOffset: 0 });
  expect(divergenceIn(ends.length - 2)).toEqual({ offset: 7, nextOffset: 7, isUncertain: true });
  expect(ancestorsText("c", [1], copy.ancestors)).toBe("c:1");
  expect(ancestorsText("bbb", ends, parseAncestors("a;z:1")!, ends, true)).toBe("bbb;a");
  expect(ancestorsText("c", [1], parseAncestors("a")!)).toBe("c:1;a:1");
});

test.each(["", "a:", "a:1,", "a:-1", "a b", "a;"])("%j names no ancestors", (text) => {
  expect(ancestorsProperty(text)).toStrictEqual({});
});

test.each([
  [{}, ""],
  [{ "blumfeld.promoted.leader.epoch": "100" }, "a:1"],
  [{ "blumfeld.follows": "cluster:east:b" }, "b;a:1"],
  [{ "blumfeld.follows": "promoting:east:b" }, "b;a:1"],
  [{ "blumfeld.follows": "backup:a:1:2:3" }, "a:1"],
])("a topic with %j shows %j", (settings, shown) => {
  expect(shownAncestors(new Map(Object.entries({ "blumfeld.ancestors": "a:1", ...settings })))).toBe(shown);
});

test.each([
  ["a", 0, 6, null],
  ["a", 0, 7, { nextOffset: 7, abortedFrom: 6 }],
  ["a", 0, 11, { nextOffset: 10, abortedFrom: 6 }],
  ["a", 1, 5, null],
  ["a", 1, 6, { nextOffset: 5 }],
  ["a", 2, 1, { nextOffset: 0 }],
  ["b", 0, 7, null],
  ["x", 0, 7, null],
])("a reader of %s, partition %i, at offset %i has the divergence %j", (topicId, partition, offset, wanted) => {
  const topic = { id: "b", ...ancestorsProperty("a:10/6,5;b:1,1") };
  expect(divergenceOf({ topicId, partition, offset }, topic)).toEqual(wanted && { offset, ...wanted });
});

test("aborted transactions count for older ancestors too", () => {
  const older = parseAncestors("a:20/10,20/15,20")!;
  expect(ancestorsText("b", [30, 30, 30], older, [30, 12, 25])).toBe("b:30,30/12,30/25;a:20/10,20/12,20");
});

test.each([
  ["a:10", 15, "kept it only up to offset 10"],
  ["a:10/6", 10, "aborted transactions between offset 6 and offset 10"],
  ["a:10/6", 15, "aborted transactions between offset 6 and offset 10, and has kept it only up to offset 10"],
])("with the ancestor %s, a reader at %i is told that the switch has %s", (shown, offset, wanted) => {
  const divergence = divergenceOf({ topicId: "a", partition: 0, offset }, { id: "b", ...ancestorsProperty(shown) });
  expect(divergenceText(divergence!)).toBe(`a forced switch or a restore has ${wanted}`);
});

const originalId = "0123456789abcdefghijkw";
const randomId = "RRRRRRRRRRRRRRRRRRRRRQ" as Uuid;
const copyId = "01234567copyRRRRRRRRRQ";

test.each([
  ["", `${originalId}:1`, randomId],
  ["backup:x", "", randomId],
  ["backup:x", `${originalId}:1`, copyId],
  [`cluster:east:${originalId}`, "", copyId],
  [`cluster:east:${uuidZero}`, "", randomId],
  ["cluster:east:short", "", randomId],
])("a topic that follows %j with the ancestors %j gets the id %s", (follows, ancestors, id) => {
  const settings = { "blumfeld.follows": follows, "blumfeld.ancestors": ancestors };
  expect(newTopicId(new Map(Object.entries(settings)), randomId)).toBe(id);
});

test("a reader of another copy stops, and does not begin again", () => {
  const topic = { id: copyId, ...ancestorsProperty(`${originalId}:10`) };
  const at = (offset: number) => ({ topicId: "01234567copySSSSSSSSSQ", partition: 0, offset });
  expect([0, 7, 15].map((offset) => continuedOffset(at(offset), topic))).toEqual([0, 7, 10]);
  expect(divergenceOf(at(0), topic)).toBeNull();
  expect(divergenceText(divergenceOf(at(7), topic)!)).toContain("another copy");
  expect(divergenceOf(at(15), { id: originalId })).toEqual({ offset: 15, nextOffset: 15, isUncertain: true });
  expect(isAnotherLog("0123456XcopySSSSSSSSSQ", topic)).toBe(true);
  expect(isAnotherLog("01234567XXXXXXXXXXXXXQ", { id: originalId })).toBe(true);
});
