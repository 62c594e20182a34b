// Runs a test case again in ways that must not change its final results: with restarts, with the state on disk, and with
// other settings of performance.
import { isDeepStrictEqual } from "node:util";
import type { GoldenCase, InputItem } from "./golden-case.ts";
import { type Answer, runCase } from "./run-case.ts";

type NewStore = NonNullable<GoldenCase["checkpoints"]>["newStore"];

/** Settings that decide only how many changes lead to the result. */
const tuning = /^table\.(exec\.mini-batch|optimizer\.(agg-phase|multi-join|distinct-agg))/;

const withDefaults = (each: GoldenCase): GoldenCase => ({
  ...each,
  config: Object.fromEntries(Object.entries(each.config ?? {}).filter(([name]) => !tuning.test(name))),
});

/** The case in each of these ways, by name. */
export function disturbedCases(each: GoldenCase, newStore?: NewStore): readonly (readonly [way: string, GoldenCase])[] {
  const onDisk = ["on disk", { ...each, checkpoints: { restarts: false, isOnDisk: true } }] as const;
  // A job in batch mode has no checkpoints.
  if (each.mode === "batch") return [onDisk];
  const plain = withDefaults(each);
  const isTuned = !isDeepStrictEqual(plain.config, each.config ?? {});
  return [
    ["with restarts", { ...each, checkpoints: { restarts: true, isOnDisk: false } }],
    onDisk,
    ["on disk with restarts", { ...each, checkpoints: { restarts: true, isOnDisk: true, newStore } }],
    ...(isTuned ? [["with default settings", plain] as const] : []),
  ];
}

/** The tables that a case leaves, or the stage of its error. */
export const finalResults = ({ error, results }: Answer): unknown =>
  error?.stage ?? results.map(({ sinks = {}, table }) => table ?? Object.values(sinks).map((sink) => sink.table));

/** Returns how many disturbed runs a case has, and a line for each whose final results differ from the undisturbed ones. */
export function disturbedDifferences(
  each: GoldenCase,
  file: (name: string) => readonly InputItem[],
  newStore?: NewStore,
) {
  const undisturbed = runCase(each, file);
  const wanted = finalResults(undisturbed);
  // Mini-batches delay the watermarks that a query waits for, so other rows are late without them.
  const delaysWatermarks = undisturbed.results.some(({ plan }) => plan?.includes("RowTime"));
  const cases = disturbedCases(each, newStore).filter(([way]) => !delaysWatermarks || way !== "with default settings");
  const differences = cases.flatMap(([way, disturbed]) => {
    const got = finalResults(runCase(disturbed, file));
    if (isDeepStrictEqual(got, wanted)) return [];
    const sql = each.query ?? each.statements!.join("; ");
    return [`${each.id} ${way}: ${sql}\n  gives ${JSON.stringify(got)}\n  and not ${JSON.stringify(wanted)}`];
  });
  return { runCount: cases.length, differences };
}
