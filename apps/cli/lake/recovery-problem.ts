// What `blum lake status` says about a table that has not come whole through a switch or a restore.
import { headOf, recoveryProperty, type TableMetadata, writersOf } from "@blumfeld/iceberg/format";

/** A sink catches up with a table that was set back, or raises a notice of its own. Other writers do neither. */
export function recoveryProblem(metadata: TableMetadata | undefined, hasSink: boolean): string | null {
  if (metadata === undefined) return null;
  const recovery = metadata.properties[recoveryProperty];
  if (recovery === "rebuilt" && headOf(metadata) === undefined && writersOf(metadata).length > 0)
    return "The table's files were lost in a switch or a restore, and its sink has not filled it again yet.";
  if (recovery === "earlier" && !hasSink)
    return `A switch or a restore has lost the table's last commits. Write them again, and set its property ${recoveryProperty} to exact.`;
  return null;
}
