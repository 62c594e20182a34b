// What jobs need from a gateway that keeps copies of their states outside its machine.
import type { StateStore } from "@blumfeld/state";

/** The right to write results. It lapses before another gateway can take the jobs over. */
export interface Lease {
  isValid(): boolean;
  /** Resolves when the lease is valid. Rejects if the jobs have gone to another gateway, or if `signal` aborts. */
  renewed(signal?: AbortSignal): Promise<void>;
}

export interface JobMirror {
  /** `place`: the job's own `execution.checkpointing.dir`, if it has one. */
  open(job: { readonly id: string; readonly name: string; readonly place: string | null }): MirroredJob;
}

export interface MirroredJob {
  readonly lease: Lease;
  /** Whether the job's folder was loaded from the copy, which may be older or newer than the job's results. */
  readonly isLoaded: boolean;
  /** Returns a store whose `flush` also brings the copy up to date. */
  wrap(store: StateStore): StateStore;
  /** Records that the job must not resume. `kept`: the folder in which its last checkpoint stays, if any. */
  end(kept: string | null): Promise<void>;
}
