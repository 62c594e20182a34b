// A finding of `blum doctor` or of a standby's drill: what a check found, how serious it is, and what to do next.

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

export function warning(check: string, text: string, nextStep: string | null): Finding {
  return { level: "warning", check, text, nextStep };
}

export function problem(check: string, text: string, nextStep: string | null): Finding {
  return { level: "problem", check, text, nextStep };
}
