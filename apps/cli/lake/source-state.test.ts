// `blum lake status` tells when the source of a table stands still.
import { expect, test } from "vitest";
import { sourcesOf } from "./source-of.ts";
import { sourceStateOf } from "./source-state.ts";
import { statusNotes } from "./status-notes.ts";

const waits = "Waits for the other system and tries again";
const see = "see blum connector status shop";

test.each([
  ["RUNNING", [{ state: "RUNNING", trace: "The task was restarted" }], null],
  ["RUNNING", [{ state: "RUNNING", trace: waits }], `WAITING: ${waits}`],
  ["RUNNING", [{ state: "FAILED", trace: "no login\n at" }], "FAILED: no login"],
  ["RUNNING", [], `UNASSIGNED: ${see}`],
  ["STOPPED", [], `STOPPED: ${see}`],
  [undefined, [], `MISSING: ${see}`],
])("a source that is %s with the tasks %j", (state, tasks, note) => {
  const sources = [sourceStateOf("shop", (state && { connector: { state }, tasks }) as never)];
  const row = { table: "a", connector: "sink", problem: null, refused: null, deadLetters: null, notices: [], sources };
  expect(statusNotes([row])).toEqual(note === null ? [] : [`a: no changes arrive, because the source shop is ${note}`]);
});

test("a sink names its source, or its topics lead to it", () => {
  const configs = { shop: { "connector.class": "PostgresCdc", "topic.prefix": "shop" } };
  const sinks = [{ "iceberg.tables.source-connector": "gone" }, { topics: "other, shop.a, shop.b" }, {}];
  expect(sinks.map((sink) => sourcesOf(sink, configs))).toEqual([["gone"], ["shop"], []]);
});
