// Takes back the commits by which a recovered table is ahead of its writer's checkpoint.
import { historyOf, offsetsPrefix, recoveryProperty, refOf, type Snapshot, unchangedRefs } from "../format/index.ts";
import { readOffsets } from "../table/progress.ts";
import type { Table } from "../table/table.ts";

/**
 * It acts only once after a recovery, so that an outdated run of the writer cannot undo its successor's work. It does
 * nothing if the snapshot with this offset has expired, or if another writer has committed after it.
 */
export async function returnToOffset(table: Table, input: string, offset: number): Promise<void> {
  if (table.view.metadata.properties[recoveryProperty] !== "later") return;
  await table.update(({ metadata, use: { branch, writer } }) => {
    const offsetAt = ({ summary }: Snapshot) => new Map(readOffsets(summary?.[offsetsPrefix + writer])).get(input);
    const head = historyOf(metadata, branch).find((one) => (offsetAt(one) ?? offset) <= offset);
    if (head === undefined || offsetAt(head) === undefined || metadata.properties[recoveryProperty] !== "later")
      return null;
    const ref = { ...refOf(metadata, branch), type: "branch", "snapshot-id": head["snapshot-id"] } as const;
    return {
      requirements: unchangedRefs(metadata, [branch]),
      updates: [
        { action: "set-snapshot-ref", "ref-name": branch, ...ref },
        { action: "set-properties", updates: { [recoveryProperty]: "exact" } },
      ],
    };
  });
}
