// For the few tests that Wine itself breaks. testing/skips.txt has the reason for each.

/** `npm run check -- machines` always names a prefix. */
export const isWine = process.platform === "win32" && process.env.WINEPREFIX !== undefined;
