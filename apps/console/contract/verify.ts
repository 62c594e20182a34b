// POST api/verify: compares the copies that a sink keeps with their tables.
import type { CopyFacts, VerificationProgress, VerificationResult } from "@blumfeld/connect/verification";

export interface VerifyRequest {
  readonly sink: string;
  /** By its name in the source or in the copy. Default: all tables of the sink. */
  readonly table?: string;
}

export type VerifyLine =
  | { readonly kind: "progress"; readonly facts: CopyFacts; readonly progress: VerificationProgress }
  | { readonly kind: "result"; readonly facts: CopyFacts; readonly result: VerificationResult }
  /** `name`: that of the copy, or of the topic. */
  | { readonly kind: "refused"; readonly name: string; readonly reason: string };
