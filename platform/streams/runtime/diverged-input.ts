// What an application does that has processed records which a forced switch or a restore has lost.
import type { PositionGap } from "@blumfeld/client";
import { divergenceText, offsetCopiesTopic } from "@blumfeld/core/model";
import { StreamsError } from "../errors.ts";
import type { StreamsOptions } from "../options.ts";
import { placeOf } from "./restore.ts";

/** Resolves if the application's handler accepts the loss. State cannot be rewound, so without one it fails. */
export async function acceptDivergence(
  { applicationId, lostInputHandler }: Pick<StreamsOptions, "applicationId" | "lostInputHandler">,
  gap: Omit<PositionGap, "reason">,
): Promise<void> {
  if (lostInputHandler !== undefined) return lostInputHandler({ ...gap, reason: "diverged" });
  throw new StreamsError(
    `the application has processed ${placeOf(gap)} up to offset ${gap.offset}, but ${divergenceText(gap)}: ` +
      "reset the application to compute its results again. To keep them " +
      "and continue there, set lostInputHandler, or set the group's offset with `blum group reset` and run " +
      `\`blum topic delete ${offsetCopiesTopic(applicationId)}\``,
  );
}
