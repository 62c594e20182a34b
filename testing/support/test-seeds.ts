// The seed of all property and model tests. It is 1 unless BLUMFELD_SEED is set, so `npm test` always runs the same
// cases. CI derives the variable from the commit's hash, and the hunt sets a fresh one for each round.

const text = process.env.BLUMFELD_SEED ?? "1";
if (!/^\d{1,10}$/.test(text)) throw new Error(`BLUMFELD_SEED=${text}: give an integer, as a failure names it.`);

export const testSeed = Number(text);

/** So many consecutive seeds, for a test with a generator of its own. Tests that use fast-check need not call this. */
export function testSeeds(count: number): number[] {
  return Array.from({ length: count }, (_, index) => testSeed + index);
}
