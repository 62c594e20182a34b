// Warns of tables whose changes may arrive twice, if the query has no key by which it could tell.
import type { ConnectedTable } from "../connectors/connector.ts";
import type { PhysicalNode } from "./physical/node.ts";

export function repeatWarnings(
  last: readonly PhysicalNode[],
  mayRepeat: (table: ConnectedTable) => boolean,
): readonly string[] {
  const steps = new Set(last);
  const names = new Set<string>();
  for (const { inputs, source } of steps) {
    for (const input of inputs) steps.add(input);
    if (source?.kind === "table" && source.table.applied === undefined && mayRepeat(source.table))
      names.add(source.table.path[2]);
  }
  return [...names].map(
    (name) =>
      `${name} has no primary key, so changes that the capture sends again after a crash are counted twice: give the table a primary key.`,
  );
}
