// Deletes a backup's expired generations in the background, because that can take minutes, and checkpoints must go on.
import { type BackupStore, StoreFailure } from "../stores/store.ts";
import { removeExpired, removeGeneration } from "./removal.ts";

export interface ExpiryParts {
  readonly store: BackupStore;
  /** Ends a deletion early. The next process finishes it. */
  readonly signal: AbortSignal;
  readonly onRemoved: (generation: number) => void;
  readonly onFailure: (failure: StoreFailure) => void;
}

export class Expiry {
  /** Whether the place may have generations whose deletion an earlier process has begun. */
  hasLeftovers = false;
  readonly #parts: ExpiryParts;
  #running: Promise<void> | null = null;
  /** An error that is not the store's. It ends the backup at the next call. */
  #unexpected: { readonly error: unknown } | null = null;

  constructor(parts: ExpiryParts) {
    this.#parts = parts;
  }

  /** Does nothing while a deletion runs. So name a generation again and again, until `onRemoved` is called for it. */
  begin(generations: readonly number[]): void {
    if (this.#unexpected !== null) throw this.#unexpected.error;
    if (this.#parts.signal.aborted || this.#running !== null || (generations.length === 0 && !this.hasLeftovers))
      return;
    this.#running = this.#remove(generations)
      .catch((error: unknown) => {
        if (error instanceof StoreFailure) this.#parts.onFailure(error);
        else this.#unexpected = { error };
      })
      .finally(() => {
        this.#running = null;
      });
  }

  /** Resolves when no deletion runs. */
  async ended(): Promise<void> {
    await this.#running;
    if (this.#unexpected !== null) throw this.#unexpected.error;
  }

  async #remove(generations: readonly number[]): Promise<void> {
    const { onRemoved, signal, store } = this.#parts;
    for (const generation of generations) {
      await removeGeneration(store, generation, signal);
      if (signal.aborted) return;
      onRemoved(generation);
    }
    if (this.hasLeftovers) await removeExpired(store, signal);
    this.hasLeftovers = false;
  }
}
