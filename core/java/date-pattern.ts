// Parses the patterns of Java's SimpleDateFormat, such as yyyy-MM-dd'T'HH:mm:ss.

export type PatternPart =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "field"; readonly letter: string; readonly count: number };

const letters = "GyMwWDdFEaHkKhmsSzZYuXL";

/** Parses a pattern of Java's SimpleDateFormat into its fields and texts. Throws an error that names the wrong part of the pattern. */
export function parseDatePattern(pattern: string): readonly PatternPart[] {
  const parts: PatternPart[] = [];
  const addText = (text: string): void => {
    const last = parts.at(-1);
    if (last?.kind === "text") parts[parts.length - 1] = { kind: "text", text: last.text + text };
    else parts.push({ kind: "text", text });
  };
  for (const [token] of pattern.matchAll(/''|'(?:[^']|'')*'?|([a-zA-Z])\1*|[^a-zA-Z']+/g)) {
    if (token === "''") addText("'");
    else if (token.startsWith("'")) {
      if (token.length < 2 || !token.endsWith("'"))
        throw new Error(`the date pattern ${pattern} has a quote without a second one; write '' for a single quote`);
      addText(token.slice(1, -1).replaceAll("''", "'"));
    } else if (/^[a-zA-Z]/.test(token)) {
      const letter = token[0]!;
      if (!letters.includes(letter))
        throw new Error(
          `the date pattern ${pattern} has the letter ${letter}, which means nothing; write text in single quotes`,
        );
      if (letter === "X" && token.length > 3) throw new Error(`the date pattern ${pattern} has more than three X`);
      parts.push({ kind: "field", letter, count: token.length });
    } else addText(token);
  }
  return parts;
}

export const monthNames = [
  "January",
  "February",
  "March",
  "April",
  "May",
  "June",
  "July",
  "August",
  "September",
  "October",
  "November",
  "December",
];
export const dayNames = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];
