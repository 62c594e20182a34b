// Tells a user who has deleted a group's offsets that its application has copies of them.
import type { Admin } from "@blumfeld/client";
import { offsetCopiesTopic } from "@blumfeld/core/model";

/** Returns a line for each of these groups that has copies. */
export async function offsetCopyWarnings(
  admin: Pick<Admin, "describeTopics">,
  groupIds: readonly string[],
): Promise<string[]> {
  if (groupIds.length === 0) return [];
  const described = await admin.describeTopics(groupIds.map(offsetCopiesTopic));
  return described
    .filter(({ error }) => error === null)
    .map(
      ({ name }) =>
        `Warning: the topic ${name} has copies of the offsets. An application that counts or aggregates, or has rested for long, may continue at them; set its offsets to make it begin again. One that begins again keeps its state, so sums count their input twice; blum streams reset deletes the state too.\n`,
    );
}
