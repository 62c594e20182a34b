// A finding of `blum doctor`: what a check found, how serious it is, and what to do next.

export interface Finding {
  readonly level: "ok" | "warning" | "problem";
  /** What was checked, in one or two words. */
  readonly check: string;
  readonly text: string;
  /** What the user should do. Null if there is nothing to do. */
  readonly nextStep: string | null;
}

export function ok(check: string, text: string): Finding {
  return { level: "ok", check, text, nextStep: null };
}

export function warning(check: string, text: string, nextStep: string): Finding {
  return { level: "warning", check, text, nextStep };
}

export function problem(check: string, text: string, nextStep: string): Finding {
  return { level: "problem", check, text, nextStep };
}

/** Formats a list such as `a, b, c and 12 more`. */
export function someOf(names: readonly string[], shownMax = 3): string {
  const shown = names.slice(0, shownMax).join(", ");
  return names.length <= shownMax ? shown : `${shown} and ${names.length - shownMax} more`;
}
