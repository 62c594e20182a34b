// A suite is a group of measures that share their setup. This file chooses among suites by the names on the command
// line.
import type { Figure, Row } from "./measure.ts";
import type { Options } from "./options.ts";
import { ownRows } from "./rounds.ts";

export type Suite = {
  /** The names by which its measures are chosen. */
  readonly names: readonly string[];
  /** Names for several measures at once. Several suites may add to one set. */
  readonly sets?: Readonly<Record<string, readonly string[]>>;
  /** What `--against` may name. Default: kafka, which a measure of Blumfeld alone ignores. */
  readonly peers?: readonly string[];
  /** Runs the chosen measures, and yields rows as soon as it has them. */
  run(chosen: readonly string[]): AsyncIterable<Row[]>;
};

export type Choice = { readonly suite: Suite; readonly chosen: readonly string[] };

const defaultSets = ["plain", "workloads"];

/** Returns the suites that have one of the named measures, in their own order. Throws if they cannot run as asked. */
export function choose(suites: readonly Suite[], { against, names }: Pick<Options, "against" | "names">): Choice[] {
  const known = new Set(suites.flatMap((suite) => [...Object.keys(suite.sets ?? {}), ...suite.names]));
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined) throw new Error(`no measure is called ${unknown}; known are ${[...known].join(", ")}`);
  const asked = names.length > 0 ? names : against === "tansu" ? ["plain"] : defaultSets;
  const choices = suites.flatMap((suite) => {
    const wanted = asked.flatMap((name) => suite.sets?.[name] ?? [name]);
    const chosen = suite.names.filter((name) => wanted.includes(name));
    return chosen.length === 0 ? [] : [{ suite, chosen }];
  });
  if (against === undefined) return choices;
  const peersOf = ({ suite }: Choice): readonly string[] => suite.peers ?? ["kafka"];
  // Beside a comparison of brokers with Apache Kafka, the other suites run too.
  if (against === "kafka" && choices.some((choice) => peersOf(choice).includes(against))) return choices;
  const unfit = choices.find((choice) => !peersOf(choice).includes(against));
  if (unfit !== undefined)
    throw new Error(
      `--against ${against}: ${unfit.chosen[0]} can only be compared with ${peersOf(unfit).join(" and ")}`,
    );
  return choices;
}

/** A suite of one measure of Blumfeld alone. */
export function ownSuite(
  name: string,
  figures: readonly Figure[],
  rounds: number,
  measure: () => Promise<number[]>,
): Suite {
  return {
    names: [name],
    async *run() {
      yield ownRows(name, figures, rounds, measure);
    },
  };
}
