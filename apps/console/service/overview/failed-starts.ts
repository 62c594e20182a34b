// The dormant services that could not start.
import type { Finding } from "@blumfeld/core/base/findings";
import { failedStartOf } from "@blumfeld/operations/doctor/failed-start";
import type { Part } from "../../contract/index.ts";
import { Cached, type CachedPorts } from "../base/cached.ts";
import type { Target } from "../requests/neighbours.ts";

const ageMsMax = 2_000;

const known = new WeakMap<object, Cached<Finding[]>>();

export function failedStarts(
  view: { readonly parts: CachedPorts },
  targets: readonly (Pick<Target, "heldState"> | null)[],
  waitMs: number,
): Promise<Part<Finding[]>> {
  const read = async (): Promise<Finding[]> => {
    const states = await Promise.all(targets.map((target) => target?.heldState?.()));
    return states.flatMap((state) => failedStartOf(state) ?? []);
  };
  const cached = known.get(view) ?? new Cached(view.parts, read);
  known.set(view, cached);
  return cached.part(ageMsMax, waitMs);
}
