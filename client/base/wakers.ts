// The callers that wait for a consumer to have something new.
import { onAbort } from "@blumfeld/core/base";

export class Wakers {
  readonly #wakers = new Set<() => void>();

  wake(): void {
    for (const waker of [...this.#wakers]) waker();
  }

  /** Waits until `wake` is called. Rejects if the signal is aborted first. */
  woken(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) return reject(signal.reason);
      const end = (): void => {
        this.#wakers.delete(wake);
        forget?.();
      };
      const wake = (): void => {
        end();
        resolve();
      };
      this.#wakers.add(wake);
      const forget =
        signal &&
        onAbort(signal, () => {
          end();
          reject(signal.reason);
        });
    });
  }
}
