// Deletes generations. That needs no free space, because a full disk is when it is needed most.
import { assert, sideBySide } from "@blumfeld/core/base";
import { CopyFailure } from "../base/index.ts";
import { type BackupStore, StoreFailure } from "../stores/store.ts";
import { type FileHeader, folderOf } from "./backup-file.ts";
import { expiredMark, generationFolders, isBackupFile, newestHeader, requireGenerations } from "./contents.ts";

/** Leaves some of a bucket's connections to the checkpoints. */
const removalsMax = 32;

/**
 * Deletes a generation. It is marked as expired first, so that readers ignore it and an interrupted removal is finished
 * later. While there is no room even for the empty mark, the order keeps what is left intact: the newest file goes
 * first. When `signal` aborts, this resolves soon, and leaves the rest.
 */
export async function removeGeneration(store: BackupStore, generation: number, signal?: AbortSignal): Promise<void> {
  assert(Number.isSafeInteger(generation) && generation >= 0, "only the folder of a generation is removed");
  const folder = folderOf(generation);
  const remove = (name: string): Promise<void> => store.remove(`${folder}/${name}`);
  const tryMark = (): Promise<boolean> =>
    store.create(`${folder}/${expiredMark}`, []).then(
      () => true,
      (error: unknown) => (error instanceof StoreFailure ? false : Promise.reject(error)),
    );
  let isMarked = await tryMark();
  const names = await store.files(folder);
  const others = names.filter((name) => !isBackupFile(name) && name !== expiredMark);
  const left = [...others, ...names.filter(isBackupFile)];
  function* newestFirst(): Generator<string> {
    while (left.length > 0 && !signal?.aborted) yield left.pop()!;
  }
  while (!isMarked && left.length > 0 && !signal?.aborted) {
    await remove(left.pop()!);
    isMarked = await tryMark();
  }
  await sideBySide(newestFirst(), remove, { countMax: removalsMax });
  if (left.length > 0) return;
  await remove(expiredMark);
  await store.remove(folder);
}

/** Finishes the removals that were interrupted. */
export async function removeExpired(store: BackupStore, signal?: AbortSignal): Promise<void> {
  for (const folder of await generationFolders(store))
    if (!signal?.aborted && (await store.files(folder)).includes(expiredMark))
      await removeGeneration(store, Number(folder), signal);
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
