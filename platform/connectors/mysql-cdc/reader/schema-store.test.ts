// The schema history gives the right definitions at each position, wherever runs have ended and histories have forked.
import { expect, test } from "vitest";
import { TableChoice } from "../../cdc/index.ts";
import { noHistory } from "../history/history-topic.ts";
import { readOffset } from "../position/log-position.ts";
import { Catalog } from "../tables/catalog.ts";
import { effectsIn } from "../test-support/statements.ts";
import { SchemaStore } from "./schema-store.ts";

const script = [
  "CREATE TABLE a (id int PRIMARY KEY, n enum('x') DEFAULT 'x', m text)",
  "CREATE TABLE b (id bigint NOT NULL UNIQUE)",
  "ALTER TABLE a CHANGE n m char(1), CHANGE m n text",
  "RENAME TABLE a TO c, b TO a, c TO b",
  "ALTER TABLE a ADD k int FIRST",
  "ALTER TABLE b DROP n, RENAME TO d",
];
const offsetAfter = (count: number, pos = 4) => ({ file: "bin.1", pos, gtids: `0-1-${count}` });
const tablesOf = ({ tables }: Catalog) =>
  Object.fromEntries(tables.map(({ columns, keyColumns, name }) => [name, { columns, keyColumns }]));

/** Restores the definitions after `from` statements, and reads on to `to`. Each run has other positions in the file. */
async function run(history: string[], from: number, to = from, statements = script): Promise<SchemaStore> {
  const store = new SchemaStore({
    topic: {
      ...noHistory,
      async *read() {
        yield* history;
      },
      append: async (texts) => void history.push(...texts),
    },
    partition: { server: "p" },
    choice: new TableChoice({ config: {}, isBuiltIn: () => false, namespaceWord: "database" }),
    signalTable: null,
    isMariadb: true,
    hasLowerCaseNames: false,
    onlyCaptured: null,
  });
  await store.restore(readOffset(offsetAfter(from)));
  for (let count = from; count < to; count++) {
    const changes = effectsIn(store.catalog, statements[count]!).filter((effect) => effect.kind === "schema");
    await store.record(
      changes,
      { ...offsetAfter(count, history.length), event: 1, "blumfeld.binlog": "" },
      history.length,
    );
  }
  return store;
}

async function expectReplays(history: string[], statements = script): Promise<void> {
  const model = new Catalog();
  for (const [index, sql] of statements.entries()) {
    effectsIn(model, sql);
    expect(tablesOf((await run(history, index + 1)).catalog), sql).toEqual(tablesOf(model));
  }
}

async function historyAfter(count: number): Promise<string[]> {
  const history: string[] = [];
  await run(history, 0, count);
  return history;
}

const stops = script.flatMap((_, last) => script.slice(0, last + 1).map((_, stored) => [last + 1, stored] as const));
test.each(stops)("a run has read %i statements, and stored the offset after %i", async (read, stored) => {
  const whole = await historyAfter(script.length);
  const history = await historyAfter(read);
  // Debezium and earlier releases write the statements again.
  await expectReplays([...history, ...whole.slice((await historyAfter(stored)).length)]);
  await run(history, stored, script.length);
  expect(history).toHaveLength(whole.length);
  expect(history.join()).not.toContain("blumfeld");
  await expectReplays(history);
});

test("another statement at the same position is stored", async () => {
  const history = await historyAfter(3);
  const other = [...script.slice(0, 2), "ALTER TABLE a DROP m"];
  await run(history, 2, 3, other);
  await expectReplays(history, other);
});

test("the statements of a lost history have no effect when the server passes their positions again", async () => {
  const history: string[] = [];
  await run(history, 0, 7, [...script, "CREATE DATABASE lost CHARSET latin1"]);
  const store = await run(history, 0);
  await store.record(await store.dropsOfAll(), { ...offsetAfter(1), snapshot: "INITIAL" }, 0);
  expect((await run(history, 9)).catalog.tables).toEqual([]);
  await run(history, 1, 2);
  const { catalog } = await run(history, 9);
  expect([catalog.tables.map(({ name }) => name), catalog.charsetOf("lost")]).toEqual([["b"], null]);
});
