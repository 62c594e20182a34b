// Deletes generations. That needs no free space, because a full disk is when it is needed most.
import { assert } from "@blumfeld/core/base";
import { CopyFailure } from "../base/index.ts";
import { type BackupStore, StoreFailure } from "../stores/store.ts";
import { type FileHeader, folderOf } from "./backup-file.ts";
import { expiredMark, generationFolders, isBackupFile, newestHeader, requireGenerations } from "./contents.ts";

/**
 * Deletes a generation. It is marked as expired first, so that readers ignore it and an interrupted removal is finished
 * later. If there is no room even for the empty mark, the order keeps what is left intact: the newest file goes first.
 */
export async function removeGeneration(store: BackupStore, generation: number): Promise<void> {
  assert(Number.isSafeInteger(generation) && generation >= 0, "only the folder of a generation is removed");
  const folder = folderOf(generation);
  await store.create(`${folder}/${expiredMark}`, []).catch((error: unknown) => {
    if (!(error instanceof StoreFailure)) throw error;
  });
  const names = await store.files(folder);
  const others = names.filter((name) => !isBackupFile(name) && name !== expiredMark);
  for (const name of [...names.filter(isBackupFile).reverse(), ...others, expiredMark])
    await store.remove(`${folder}/${name}`);
  await store.remove(folder);
}

/** Finishes the removals that were interrupted. */
export async function removeExpired(store: BackupStore): Promise<void> {
  for (const folder of await generationFolders(store))
    if ((await store.files(folder)).includes(expiredMark)) await removeGeneration(store, Number(folder));
}

export interface Removal {
  /** Null if no header is intact. */
  readonly newest: FileHeader | null;
  /** Whether a running backup would be writing to it. */
  readonly isUnfinished: boolean;
}

/** Describes a generation that the user wants to delete. Throws if there is none, or it has the latest moment. */
export async function planRemoval(store: BackupStore, generation: number): Promise<Removal> {
  const headers = new Map<number, FileHeader | null>();
  for (const one of await requireGenerations(store)) headers.set(one.generation, await newestHeader(store, one));
  const newest = headers.get(generation);
  if (newest === undefined)
    throw new CopyFailure(
      `${store.place} has no generation ${generation}`,
      `name one of these: ${[...headers.keys()].join(", ")}`,
    );
  const current = [...headers].findLast(([, header]) => typeof header?.firstCheckpointMs === "number")?.[0] ?? 0;
  if (generation === current)
    throw new CopyFailure(
      `generation ${generation} is the newest in ${store.place} that can be restored`,
      "make a newer one first with `blum backup start --full`, or start a backup in a larger place",
    );
  return { newest, isUnfinished: generation > current };
}
