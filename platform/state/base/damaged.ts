// The error of a store whose files are damaged.

/** Files of a state store are damaged or missing. Its contents cannot be trusted: open it again with `isRebuilt`, and restore it from its input. */
export class StateDamagedError extends Error {
  override name = "StateDamagedError";
  readonly path: string;

  constructor(path: string, reason: string) {
    super(`the state store's file ${path} is damaged: ${reason}. The store must be restored from its changelog`);
    this.path = path;
  }
}
