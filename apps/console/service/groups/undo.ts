// The offsets that the last move of a group has overwritten. They are saved in the same way as by `blum group reset`.
import type { Admin } from "@blumfeld/client";
import { type Before, keptBefore } from "@blumfeld/operations/groups/undo";

/** Returns the offsets that were saved when the group was last moved; null if there are none. */
export async function keptOffsets(
  admin: Admin,
  group: string,
): Promise<{ readonly atMs: number; readonly before: readonly Before[] } | null> {
  try {
    return await keptBefore(admin, group);
  } catch (error) {
    if ((error as Error).name === "OperationFailure") return null;
    throw error;
  }
}
