// Colours for terminals only. Programs that read the output, also in CI, get plain text.
import pc from "picocolors";

export const colors = pc.createColors(process.stdout.isTTY === true && !process.env.NO_COLOR);
/** Colours for text on standard error. */
export const errorColors = pc.createColors(process.stderr.isTTY === true && !process.env.NO_COLOR);
