// Text for what a program has thrown. That may be any value, and describing it must not fail in turn.

/** Like `String(thrown)`, which throws for an object without a prototype or with a faulty `toString`. */
export function thrownText(thrown: unknown): string {
  try {
    return String(thrown);
  } catch {
    return "an object that cannot be converted to a string";
  }
}

/** The message of an Error, and the text of anything else. Programs also assign lists and objects to `message`. */
export function thrownMessage(thrown: unknown): string {
  const hasMessage = thrown instanceof Error && typeof thrown.message === "string";
  return hasMessage ? thrown.message : thrownText(thrown);
}
