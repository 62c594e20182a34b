// Turns the failure to plan one item into an obstacle, so that a plan shows the mistakes of all items at once.
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { printFailure } from "@blumfeld/terminal/failure";

export function failureText(error: unknown): string {
  const { message, nextStep } = printFailure(error);
  return nextStep === null ? message : `${message}${message.includes("\n") ? "\n" : "; "}${nextStep}`;
}

export async function orObstacle(
  kind: string,
  name: string,
  plan: () => Promise<PlannedChange[]>,
): Promise<PlannedChange[]> {
  try {
    return await plan();
  } catch (error) {
    const obstacle = failureText(error);
    return [{ action: "change", kind, name, details: [], obstacle, make: () => Promise.reject(error) }];
  }
}
