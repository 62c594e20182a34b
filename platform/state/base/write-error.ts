// The error of a store that cannot write its files.
import type { DiskError } from "@blumfeld/core/base";

const reasons: Readonly<Record<string, string>> = {
  ENOSPC: "the disk is full",
  EDQUOT: "the disk quota is used up",
  EROFS: "the file system is read-only",
};

/** A store could not write. Everything up to its last commit is kept; it takes no more changes until it is opened again. */
export class StateWriteError extends Error {
  override name = "StateWriteError";
  readonly code: string;

  constructor(directory: string, cause: DiskError) {
    const reason = reasons[cause.code] ?? cause.message;
    super(
      `the state store in ${directory} cannot write: ${reason}. Fix that and open the store again; it has everything up to its last commit`,
      {
        cause,
      },
    );
    this.code = cause.code;
  }
}
