// Compares patterns with what Flink's library CEP has found for random patterns in random words.
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { AfterMatchSkipStrategy, CEP, DataStreamTestDriver, Pattern } from "./index.ts";
import type { PatternMatch } from "./pattern.ts";

type Link = "begin" | "next" | "followedBy" | "followedByAny" | "notNext" | "notFollowedBy";

interface Recording {
  readonly stages: readonly (readonly [link: Link, letters: string, quantifier: string])[];
  readonly within: number;
  readonly skip: keyof typeof AfterMatchSkipStrategy;
  readonly words: readonly (readonly [word: string, matches: readonly string[], timedOut: readonly string[]])[];
}

interface Letter {
  readonly word: number;
  readonly at: number;
  readonly letter: string;
}

const quantifiers: Readonly<Record<string, (pattern: Pattern<Letter>) => Pattern<Letter>>> = {
  "": (pattern) => pattern,
  oneOrMore: (pattern) => pattern.oneOrMore(),
  times2: (pattern) => pattern.times(2),
  times1to2: (pattern) => pattern.times(1, 2),
  optional: (pattern) => pattern.optional(),
  consecutive: (pattern) => pattern.consecutive(),
};

function patternOf({ skip, stages, within }: Recording): Pattern<Letter> {
  let pattern: Pattern<Letter> = Pattern.begin<Letter>("s0", AfterMatchSkipStrategy[skip]());
  for (const [at, [link, letters, quantifier]] of stages.entries()) {
    if (link !== "begin") pattern = pattern[link](`s${at}`);
    pattern = pattern.where(({ letter }) => letters.includes(letter));
    for (const name of quantifier.split(" ")) pattern = quantifiers[name]!(pattern);
  }
  return within === 0 ? pattern : pattern.within(within);
}

async function wordsOf(recording: Recording): Promise<Recording["words"]> {
  const driver = new DataStreamTestDriver();
  const input = driver.input<Letter>();
  const found = recording.words.map(([word]): [string, string[], string[]] => [word, [], []]);
  const noting = (list: 1 | 2) => (match: PatternMatch<Letter>) => {
    const taken = Object.entries(match).filter(([, letters]) => letters.length > 0);
    const text = taken.map(([name, letters]) => `${name}=${letters.map(({ at }) => at)}`).join(" ");
    found[taken[0]![1][0]!.word]![list].push(text);
  };
  const keyed = input.stream.keyBy(({ word }) => word);
  driver.output(
    CEP.pattern(keyed, patternOf(recording)).process({ processMatch: noting(1), processTimedOutMatch: noting(2) }),
  );
  for (const [word, [letters]] of recording.words.entries())
    for (const [at, letter] of [...letters].entries()) await input.sendAt(at + 1, { word, at, letter });
  await input.advanceWatermark(3);
  await driver.restart();
  await input.end();
  return found.map(([word, matches, timedOut]) => [word, matches.sort(), timedOut.sort()]);
}

/** Of several matches with the same first and last element, a skip strategy of Flink keeps any one. */
const spanOf = (match: string): string => match.replace(/^s\d=(\d+).*?(\d*)$/, "$1 $2");

test.skipIf(missingGolden("sql/patterns.jsonl"))(
  "Patterns find the matches that Flink's library CEP finds, also across a restart",
  async () => {
    const recordings = goldenObjects<Recording>("sql/patterns.jsonl");
    expect(recordings.length).toBeGreaterThan(0);
    for (const recording of recordings) {
      const { words, ...pattern } = recording;
      const comparable = (all: Recording["words"]) =>
        all.map(([word, matches, timedOut]) => [
          word,
          matches.map((match) => (pattern.skip === "noSkip" ? match : spanOf(match))).sort(),
          timedOut.toSorted(),
        ]);
      expect(comparable(await wordsOf(recording)), JSON.stringify(pattern)).toEqual(comparable(words));
    }
  },
);
