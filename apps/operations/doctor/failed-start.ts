// The finding about a dormant service that could not start. Its port still responds, because `blum start` holds it.
import { type Finding, problem } from "@blumfeld/core/base/findings";
import type { HeldState } from "@blumfeld/host/http";

export function failedStartOf(state: HeldState | undefined): Finding | null {
  if (state?.kind !== "failed") return null;
  const text = state.reason.replaceAll(/\p{Cc}+/gu, " ");
  return problem("services", text, "remove the cause; `blum start` logs it, and tries again by itself");
}
