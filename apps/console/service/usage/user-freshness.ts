// Adds to what a service has told about its connectors, jobs or queries up to when their outputs are complete.
import type { Freshness, Pipelines } from "@blumfeld/core/freshness";
import { heldBackText, isSameStep, levelOfState, type StepName } from "@blumfeld/operations/freshness/freshness-words";
import type { Fault } from "../../contract/index.ts";
import type { User } from "./user.ts";

export const heldBackLabel = "held back";

const stepNameOf = ({ about, kind, name }: User): StepName => ({ kind, name: about?.kind === "job" ? about.id : name });

export function freshnessIn(pipelines: Pipelines, user: User): Freshness | null {
  const { kind, name } = stepNameOf(user);
  return pipelines.find(kind, name);
}

/** Null if nothing is wrong, or if the user's own state or notices already show what is. */
export function freshnessFault(user: User, freshness: Freshness | null): Fault | null {
  if (freshness?.heldBackBy === undefined) return null;
  const { heldBackBy, state } = freshness;
  const isOwn = isSameStep(stepNameOf(user), heldBackBy);
  const isNoticed = state === "incomplete" && user.notices.some(({ kind }) => kind === "missing");
  const isShown = user.fault !== null || user.idle !== null || isNoticed;
  if (state === "starting" || state === "unknown" || (isOwn && isShown)) return null;
  const text = heldBackText({ ...stepNameOf(user), ...(user.kind === "job" && { title: user.name }) }, freshness)!;
  // The step that has the cause is the one problem, however many others wait for it.
  return isOwn ? { level: levelOfState(state), label: state, text } : { level: "warning", label: heldBackLabel, text };
}
