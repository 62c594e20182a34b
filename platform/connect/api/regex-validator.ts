// The rule for settings that hold a regular expression in Java's syntax.

import { javaRegExp, PatternError } from "@blumfeld/core/java";
import type { Validator } from "@blumfeld/core/model/settings";

export const regularExpression: Validator = {
  text: "valid regex",
  meaning: "a regular expression",
  check(value) {
    try {
      javaRegExp(value as string);
      return null;
    } catch (error) {
      if (!(error instanceof PatternError)) throw error;
      return { complaint: `cannot be used: ${error.message}`, nextStep: "correct the pattern" };
    }
  },
};
