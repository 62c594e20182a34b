// Tests how the hint LOOKUP changes a lookup join.
import { expect, test } from "vitest";
import type { Connector } from "../connectors/connector.ts";
import { SqlEngine } from "./engine.ts";

/** A table for lookup joins. It returns the row for a number only after several lookups of this number. */
class LateTable {
  readonly asked = new Map<number, number>();
  readonly #answeredAt: number;

  constructor(answeredAt: number) {
    this.#answeredAt = answeredAt;
  }

  readonly connector: Connector = {
    name: "late",
    abilities: () => ({
      sends: [],
      deletesByKey: false,
      isBounded: true,
      accepts: [],
      hasLookUp: true,
      metadata: new Map(),
    }),
    lookUp: (_table, _key, columns) => ({
      find: async ([id]) => {
        const count = (this.asked.get(id as number) ?? 0) + 1;
        this.asked.set(id as number, count);
        const row = [id, `name ${id}`];
        return count < this.#answeredAt ? [] : [columns.map((column) => row[column])];
      },
      async close() {},
    }),
  };
}

async function joined(table: LateTable, hint: string): Promise<unknown[]> {
  const engine = new SqlEngine({}, [table.connector]);
  const runner = engine.openRunner();
  try {
    await runner.execute("CREATE TABLE names (id INT, name STRING) WITH ('connector' = 'late')");
    await runner.execute("CREATE VIEW numbers AS SELECT n, PROCTIME() AS p FROM (VALUES (1), (2)) AS t (n)");
    const execution = await runner.execute(
      `SELECT /*+ ${hint} */ n, name FROM numbers LEFT JOIN names FOR SYSTEM_TIME AS OF numbers.p ON numbers.n = names.id`,
    );
    const rows: unknown[] = [];
    for (;;) {
      const changes = await execution.take(100, 1000);
      if (changes === null) return rows;
      rows.push(...changes.map(({ row }) => row));
    }
  } finally {
    await runner.close();
    await engine.close();
  }
}

const retries = (attempts: number): string =>
  `LOOKUP('table' = 'names', 'retry-predicate' = 'lookup_miss', 'retry-strategy' = 'fixed_delay', 'fixed-delay' = '1 ms', 'max-attempts' = '${attempts}')`;

test("a row that the table does not have yet is looked for again, as often as the hint allows", async () => {
  const found = new LateTable(3);
  expect(await joined(found, retries(2))).toEqual([
    [1, "name 1"],
    [2, "name 2"],
  ]);
  const missed = new LateTable(9);
  expect(await joined(missed, retries(2))).toEqual([
    [1, null],
    [2, null],
  ]);
  expect([...missed.asked.values()]).toEqual([3, 3]);
});

test.each([
  ["LOOKUP('capacity' = '2')", "LOOKUP needs the name of a table"],
  [
    "LOOKUP('table' = 'names', 'capacity' = 'many')",
    "capacity of LOOKUP is 'many': it must be an integer of at least 1",
  ],
  ["LOOKUP('table' = 'names', 'speed' = '2')", "LOOKUP has no option 'speed'"],
  ["LOOKUP('table' = 'names', 'max-attempts' = '2')", "LOOKUP also needs retry-predicate, retry-strategy, fixed-delay"],
])("the wrong hint %s is refused", async (hint, message) => {
  await expect(joined(new LateTable(1), hint)).rejects.toThrow(message);
});
