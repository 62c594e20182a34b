// Runs one table of patterns, with the answers of java.util.regex, through the settings that take a Java pattern.
import { describe, expect, test } from "vitest";
import { goldenObjects, missingGolden } from "../../golden/index.ts";
import { type Answers, patternSettings } from "./pattern-settings.ts";

const recording = "java/patterns.jsonl";
const [first, ...lines] = goldenObjects<Answers & { readonly names: readonly string[]; readonly error?: string }>(
  recording,
);

/** Java accepts these, but they have no exact translation. */
const unsupported = ["\\p{InGreek}+", "\\Gorders", "\\X+", "(a)?\\1b"];

describe.skipIf(missingGolden(recording))("Java's patterns", () => {
  test.each(patternSettings)("$name", ({ cannotHold, expected, use }) => {
    for (const line of lines.filter(({ pattern }) => cannotHold?.test(pattern) !== true)) {
      const answers = () => first!.names.map(use(line.pattern, line.replacement ?? ""));
      if (line.error !== undefined || unsupported.includes(line.pattern))
        expect(answers, line.pattern).toThrow(/regular expression|invalid regex/);
      else expect(answers(), line.pattern).toEqual(first!.names.map((name, index) => expected(line, index, name)));
    }
  });
});
