// Makes the operator that stands between a source of change data capture and the steps that read it. It is not a step
// of the plan, so the steps, and with them their stored state, are the same with and without it.

import { utc } from "@blumfeld/core/java";
import type { ConnectedTable } from "../../connectors/connector.ts";
import type { StateShape } from "../../jobs/runnable-plan.ts";
import { ApplyChanges, areEqual } from "../../operators/index.ts";
import { orNull, type SqlType, typeText } from "../../types/index.ts";
import { printerOf } from "../../values/print.ts";
import type { Row, Value } from "../../values/value.ts";

/** What Debezium writes in place of a large value (TOAST) that PostgreSQL leaves out of an update that does not touch it. */
const placeholder = "__debezium_unavailable_value";
const placeholderBytes = Buffer.from(placeholder);
/** The placeholder in an array of UUIDs: the name-based UUID of its bytes. */
const placeholderUuid = "b68a35a7-17ad-35b3-af2a-ae46edb4545a";

/** The forms that the placeholder has in a column of this type. */
function placeholdersOf(type: SqlType): readonly Value[] {
  switch (type.kind) {
    case "CHAR":
    case "VARCHAR":
      return [placeholder];
    case "BINARY":
    case "VARBINARY":
      return [placeholderBytes];
    case "MAP":
      return [{ keys: [placeholder], values: [placeholder] }];
    case "ARRAY":
      return [...placeholdersOf(type.element).map((each) => [each]), [placeholderUuid], [...placeholderBytes]];
    default:
      return [];
  }
}

function placeholderTest(forms: readonly Value[]): (value: unknown) => boolean {
  const lengthOf = (value: unknown): unknown => (value as { readonly length?: number } | null)?.length;
  return (value) => forms.some((form) => lengthOf(form) === lengthOf(value) && areEqual(form, value));
}

export interface AppliedChanges {
  readonly operator: ApplyChanges;
  readonly shape: StateShape;
}

/** `reads`: the columns that the source reads, as indexes of the table's columns. They include its primary key. */
export function appliedChanges(table: ConnectedTable, reads: readonly number[]): AppliedChanges {
  const columns = reads.map((index) => table.columns[index]!);
  const key = table.primaryKey.map((index) => reads.indexOf(index));
  const described = columns.map((column) => `${column.name} ${typeText(orNull(column.type))}`);
  const name = table.path[2];
  const rowText = (row: Row): string =>
    key.map((at) => `${columns[at]!.name}=${printerOf(columns[at]!.type, { zone: utc })(row[at]!)}`).join(", ");
  const operator = new ApplyChanges({
    ...table.applied!,
    columns: described,
    key,
    placeholders: columns.flatMap(({ metadata, type }, at) => {
      const forms = metadata === null ? placeholdersOf(type) : [];
      return forms.length === 0 ? [] : [[at, placeholderTest(forms)] as const];
    }),
    // An event time is often computed from metadata, and a delete must take effect at its own time.
    changeColumns: columns.flatMap(({ metadata }, at) => (metadata !== null && table.table.watermark ? [at] : [])),
    missingValue: (row, at) =>
      `the change of ${name} with ${rowText(row as Row)} has ${placeholder} in the column ${columns[at]!.name}, and the query has not read the value that it stands for: set REPLICA IDENTITY FULL on the table in PostgreSQL, and update the row`,
    missingOldRow: (row) =>
      `the update of ${name} with ${rowText(row as Row)} has no old row, and the savepoint or checkpoint from which the job started does not have all of that row: set REPLICA IDENTITY FULL on the table in PostgreSQL, and start the job again without its state`,
  });
  const state = JSON.stringify([table.path, key.map((at) => described[at])]);
  const title = `the rows of ${table.path.join(".")} by ${key.map((at) => columns[at]!.name).join(", ")}`;
  return { operator, shape: { title, whole: state, state } };
}
