// The rule for settings that hold a regular expression in Java's syntax.

import { javaRegExp, orPatternError, PatternError } from "@blumfeld/core/java";
import type { Validator } from "@blumfeld/core/model/settings";

export const regularExpression: Validator = {
  text: "valid regex",
  meaning: "a regular expression",
  check(value) {
    const pattern = orPatternError(() => javaRegExp((value as string | null) ?? ""));
    if (!(pattern instanceof PatternError)) return null;
    return { complaint: `cannot be used: ${pattern.message}`, nextStep: "correct the pattern" };
  },
};
