// The rows of the Iceberg catalog.
import { who } from "../actors.ts";
import type { Table } from "../table.ts";
import type { World } from "../world.ts";

const [spaces, space] = ["/v1/namespaces", "/v1/namespaces/:namespace"];
const tables = `${spaces}/payroll/tables`;
const schema = { type: "struct", fields: [{ id: 1, name: "the_marked_field", type: "int", required: false }] };
const renaming = (from: string, to: string) => ({
  source: { namespace: ["payroll"], name: from },
  destination: { namespace: ["payroll"], name: to },
});

export async function catalogTable(world: World): Promise<Table> {
  const must = (route: string, body?: unknown) => () => world.must("administrator", "catalog", route, body);
  const [createSpare, createTable] = [
    must(`POST ${spaces}`, { namespace: ["payroll-spare"] }),
    must(`POST ${tables}`, { name: "pay", schema }),
  ];
  await must(`POST ${spaces}`, { namespace: ["payroll"] })();
  await createSpare();
  const { "metadata-location": file } = await createTable();
  const dropNew = must(`DELETE ${tables}/new`);
  return {
    values: { namespace: "payroll", table: "pay" },
    rows: {
      "GET /v1/config": { may: who.users },
      [`GET ${spaces}`]: { may: who.users },
      [`POST ${spaces}`]: {
        may: who.writers,
        body: { namespace: ["payroll-new"] },
        undo: must(`DELETE ${spaces}/payroll-new`),
      },
      [`GET ${space}`]: { may: who.members },
      [`DELETE ${space}`]: { may: who.administrators, values: { namespace: "payroll-spare" }, undo: createSpare },
      [`POST ${space}/properties`]: { may: who.writers, body: { updates: { a: "b" } } },
      [`GET ${space}/tables`]: { may: who.members, shows: '"pay"' },
      [`POST ${space}/tables`]: { may: who.writers, body: { name: "new", schema }, undo: dropNew },
      [`GET ${space}/tables/:table`]: { may: who.members, shows: "the_marked_field" },
      [`POST ${space}/tables/:table`]: {
        may: who.writers,
        body: { updates: [{ action: "set-properties", updates: { a: "b" } }] },
      },
      [`DELETE ${space}/tables/:table`]: { may: who.administrators, undo: createTable },
      [`POST ${space}/register`]: {
        may: who.administrators,
        body: { name: "new", "metadata-location": file },
        undo: dropNew,
      },
      "POST /v1/tables/rename": {
        may: who.administrators,
        body: renaming("pay", "new"),
        undo: must("POST /v1/tables/rename", renaming("new", "pay")),
      },
    },
    operations: [
      {
        name: "a table at a location of the user's choice",
        may: who.administrators,
        run: (actor) =>
          world.send(actor, "catalog", {
            method: "POST",
            path: tables,
            body: { name: "new", schema, location: `file://${world.folder}/table` },
          }),
        undo: dropNew,
      },
    ],
  };
}
