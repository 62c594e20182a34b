// Says which tables need the last row of each key to be stored, because their changes alone do not tell what they replace.
import type { ConnectedTable } from "../../connectors/connector.ts";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import type { PlanContext } from "./context.ts";

/** Whether updates come without their old rows. */
export const areUpserts = (kinds: readonly RowKind[]): boolean =>
  kinds.includes(rowKinds.updateAfter) && !kinds.includes(rowKinds.updateBefore);

/** Whether a step of the kind "normalize" follows the scan of this table. */
export function isNormalized(table: ConnectedTable, context: PlanContext): boolean {
  const sends = context.abilities(table).sends!;
  const mayRepeatUpdates = sends.includes(rowKinds.updateAfter) && context.settings.sourceRepeatsChanges;
  return table.primaryKey.length > 0 && (areUpserts(sends) || mayRepeatUpdates);
}
