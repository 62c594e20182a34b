// Tests which names of tables clash, and what their notices advise.
import { expect, test } from "vitest";
import { TopicNames } from "../records/names.ts";
import type { TableId } from "../table.ts";
import { formerTablesOf, heirOf, nameClashes } from "./name-clashes.ts";

const names = new TopicNames({ "topic.prefix": "p" });
const naming = { topicOf: (id: TableId) => names.ofTable(id), unicodeStrategy: names.unicodeStrategy };
const tables = ["订单", "用户", "Orders", "orders", "items"].map((name) => ({ namespace: "s", name }));

test("each of two tables with one topic has a loss, which names the strategy that parts them", () => {
  const text = expect.stringMatching(
    /share the topic p\.s\.__.*strategy=io\.debezium\.schema\.SchemaUnicodeTopicNamingStrategy/,
  );
  expect(nameClashes(tables, tables, naming, false)).toMatchObject([
    { table: "s.订单", kind: "missing", text },
    { table: "s.用户", kind: "missing", text },
  ]);
});

test("names that differ by case clash in the automatic mode, and only those of the given tables count", () => {
  const losses = nameClashes(tables, tables.slice(3), naming, true);
  expect(losses.map(({ kind, table }) => `${kind} ${table}`)).toEqual(["doubtful s.Orders", "doubtful s.orders"]);
});

test("a loss names the table that shares its topic, and no strategy that would not help", () => {
  const three = ["A_", "a_", "a "].map((name) => ({ namespace: "s", name }));
  const saying = (text: RegExp) => ({ about: "name", text: expect.stringMatching(text) });
  const sharing = saying(/^The tables s.a_ and s.a {2}share.*leave it out\.$/);
  expect(nameClashes(three, three.slice(0, 1), naming, true).slice(0, 2)).toMatchObject([
    saying(/^The topics of s.A_ and s.a_ differ.*leave it out\.$/),
    sharing,
  ]);
  expect(nameClashes(three, three, { topicOf: naming.topicOf }, false)[0]).toMatchObject(sharing);
});

test("a table inherits only from the tables of its topic that are no longer captured", () => {
  const heir = tables[0]!;
  const known = {
    tables: new Map(tables.map((id) => [`s.${id.name}`, { id, shape: id === heir ? {} : null }])),
    facts: {},
  };
  expect(formerTablesOf(heir, known, naming)).toEqual(["s.用户"]);
  expect(tables.map((id) => heirOf(id, known, naming))).toEqual(tables.with(1, heir));
});
