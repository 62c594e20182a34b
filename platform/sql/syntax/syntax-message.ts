// Writes the message of a syntax error: what is wrong at this place, and what would be right.
import type { Dialect } from "./dialect.ts";
import type { Token } from "./token.ts";

const alternativesMax = 12;

/**
 * `token` is the token that does not fit, and `wanted` lists what would fit. `before`: the text between the reported place of the error and `token`.
 * `previous`: the token before `token`. It may be the real mistake: a misspelt keyword is often taken as a name, and then only the next token does not fit.
 */
export function syntaxMessage(
  token: Token,
  wanted: readonly string[],
  before: string,
  previous: Token | null,
  { reservedWords }: Dialect,
): string {
  if (token.kind === "fault") return token.fault!;
  const where = before === "" ? "here" : `after '${shortened(before)}'`;
  const found =
    token.kind === "end"
      ? `The statement ends too early${before === "" ? "" : `, ${where}`}.`
      : `'${shortened(token.text)}' does not fit ${where}.`;
  if (previous?.kind === "word" && !reservedWords.has(previous.key)) {
    const meant = wanted.find((word) => isMisspelt(previous.key, word));
    if (meant !== undefined) return `${found} Did you mean ${meant} instead of '${previous.text}'?`;
  }
  const help = [];
  if (token.kind === "word") {
    const meant = wanted.find((word) => isMisspelt(token.key, word));
    if (meant !== undefined) return `${found} Did you mean ${meant}?`;
    if (reservedWords.has(token.key) && wanted.includes("a name"))
      help.push(`As a name, this reserved word needs backquotes: \`${token.text}\`.`);
  }
  if (token.text === '"') help.push("Names stand in backquotes, strings in single quotes.");
  if (wanted.length > 0) help.push(`Expected: ${listed(wanted)}.`);
  return [found, ...help].join(" ");
}

const shortened = (text: string) => (text.length > 40 ? `${text.slice(0, 39)}…` : text);

function listed(wanted: readonly string[]): string {
  // Phrases such as "an expression" come first, since they say more than single keywords.
  const sorted = [...wanted].sort((a, b) => Number(/[a-z]/.test(b)) - Number(/[a-z]/.test(a)));
  const shown = sorted.slice(0, alternativesMax).map((key) => (/\w/.test(key) ? key : `'${key}'`));
  if (sorted.length > alternativesMax) return `${shown.join(", ")} …`;
  const last = shown.pop()!;
  return shown.length === 0 ? last : `${shown.join(", ")} or ${last}`;
}

/** Whether `word` is `meant` with one mistake: a letter is wrong, missing or added, or two neighbouring letters are swapped. */
function isMisspelt(word: string, meant: string): boolean {
  if (word === meant || meant.length < 3 || Math.abs(word.length - meant.length) > 1 || !/^[A-Z_]+$/.test(meant))
    return false;
  let start = 0;
  while (start < word.length && word[start] === meant[start]) start++;
  const rest = (text: string, skipped: number) => text.slice(start + skipped);
  return (
    rest(word, 1) === rest(meant, 1) ||
    rest(word, 1) === rest(meant, 0) ||
    rest(word, 0) === rest(meant, 1) ||
    (word[start] === meant[start + 1] && word[start + 1] === meant[start] && rest(word, 2) === rest(meant, 2))
  );
}
