// The texts are those that released versions have committed.
import { expect, test } from "vitest";
import {
  type CommitMetadata,
  commitMetadataText,
  mustSurvivePowerCut,
  parseCommitMetadata,
  withCountNote,
} from "./commit-metadata.ts";

test.each<[string, CommitMetadata]>([
  ["", { kind: "none" }],
  ["blumfeld-sql-checkpoint", { kind: "checkpoint" }],
  ["blumfeld-sql-state:0123456789abcdef", { kind: "sqlState", hash: "0123456789abcdef" }],
  ["topic-id=q1Sh-9_ISia_zwGINzRvyQ", { kind: "topicId", topicId: "q1Sh-9_ISia_zwGINzRvyQ" }],
  ["blumfeld-worker:dead:a,b", { kind: "worker", deadLetter: "dead", outputs: ["a", "b"] }],
  ["blumfeld-worker::", { kind: "worker", deadLetter: null, outputs: [] }],
  ["blumfeld.added:3:1700000000000", { kind: "added", parentCount: 3, timeMs: 1_700_000_000_000 }],
  [
    "sent:M9QxAgA= sending:9:17 groups",
    { kind: "replay", sent: "M9QxAgA=", sending: { end: 9, timestamp: 17 }, hasGroups: true },
  ],
  ["sending:9:17", { kind: "replay", sending: { end: 9, timestamp: 17 }, hasGroups: false }],
  ["groups", { kind: "replay", hasGroups: true }],
  ["sent: by hand", { kind: "other", text: "sent: by hand" }],
])("the metadata %j is read, also with a count note, and written", (text, parsed) => {
  expect(parseCommitMetadata(text)).toEqual(parsed);
  expect(parseCommitMetadata(withCountNote(text || null, 4))).toEqual(parsed);
  expect(commitMetadataText(parsed)).toBe(text);
});

test.each([
  ["connect-orders", "topic-id=abc", true],
  ["orders.dead.replay", "", true],
  ["orders.dead.replay.of.billing", null, true],
  ["own-name", "groups", true],
  ["billing", "", false],
  ["billing.replays", "blumfeld-worker::", false],
])("a commit of %s with the metadata %j is synced: %s", (groupId, metadata, wanted) => {
  expect(mustSurvivePowerCut(groupId, metadata)).toBe(wanted);
});
