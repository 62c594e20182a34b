// Decides which of the longest files of system tests a CI run takes, so that it ends in time on a slow machine too.
import { longestFiles, takesTurns } from "../../support/test-order.ts";

const turnCount = 4;
/** The cases inside of some files take 3 or 5 turns by the same seed. This keeps the two choices independent. */
const innerTurns = 15;
/** The age of a run at which its system tests should have ended. What is left of the 40 minutes is for a slice. */
const endSeconds = 34 * 60;
/** How long the other system tests take on two slow cores. */
const otherFilesSeconds = 780;
/** The times of `longestFiles` are those of a run in which about so many files share the cores. */
const filesAtOnce = 3.5;

/**
 * Returns the files that have to wait for another run. Those whose turn it is always run. Then come the files that the
 * change affects, the closest first, and then the others, while time is left.
 */
export function waitingFiles(seed: number, affected: readonly string[], elapsedSeconds: number): string[] {
  const turn = Math.floor(seed / innerTurns) % turnCount;
  const ofTurn = takesTurns.filter((_, index) => index % turnCount === turn);
  const candidates = new Set([...ofTurn, ...affected.filter((file) => takesTurns.includes(file)), ...takesTurns]);
  let leftSeconds = (endSeconds - otherFilesSeconds - elapsedSeconds) * filesAtOnce;
  const waiting: string[] = [];
  for (const file of candidates) {
    const seconds = longestFiles[file]!;
    if (ofTurn.includes(file) || seconds <= leftSeconds) leftSeconds -= seconds;
    else waiting.push(file);
  }
  return waiting;
}
