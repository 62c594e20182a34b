// Parts of FROM that the grammar has, but that Flink supports in no query, such as PIVOT and TABLESAMPLE. They are read, so that the rest of the statement is
// checked, and refused in the end.
import { SqlError } from "../errors.ts";
import type { Reader } from "./reader.ts";
import { placeOf } from "./token.ts";
import type { TableNode } from "./tree.ts";

export function refusePivots(reader: Reader): void {
  while (reader.is("PIVOT", "(") || reader.is("UNPIVOT")) {
    const start = reader.next();
    if (start.key === "UNPIVOT" && reader.isOneOf("INCLUDE", "EXCLUDE")) {
      reader.next();
      reader.expect("NULLS");
    }
    skipBrackets(reader);
    const advice =
      start.key === "PIVOT"
        ? "Write an aggregate with FILTER for each column."
        : "Write UNION ALL with a query for each column.";
    reader.later(new SqlError("plan", `${start.key} is not supported. ${advice}`, placeOf(start, start)));
  }
}

export function refuseExtras(reader: Reader, table: TableNode): TableNode {
  while (reader.is("TABLESAMPLE")) {
    const start = reader.next();
    const isSubstitute = reader.expectOneOf("BERNOULLI", "SUBSTITUTE", "SYSTEM") === "SUBSTITUTE";
    skipBrackets(reader);
    if (!isSubstitute && reader.take("REPEATABLE")) skipBrackets(reader);
    reader.later(
      new SqlError(
        "plan",
        "TABLESAMPLE is not supported. Write WHERE RAND() < 0.01 for one row in a hundred.",
        placeOf(start, start),
      ),
    );
  }
  return table;
}

function skipBrackets(reader: Reader): void {
  reader.expect("(");
  for (let depth = 1; depth > 0;) {
    const { key } = reader.token.kind === "end" ? reader.misfit() : reader.next();
    if (key === "(") depth++;
    if (key === ")") depth--;
  }
}
