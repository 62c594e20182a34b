// Makes text that other people have chosen, such as records, client ids and names, safe to print at a terminal. Control characters could change colours, move
// the cursor, rename the window or hide text, so they are shown as escapes.

/** Replaces control characters by escapes. With `lines: true`, line ends and tabs stay as they are. */
export function plainText(text: string, options: { readonly lines?: boolean } = {}): string {
  return text.replace(/\p{Cc}/gu, (character) =>
    options.lines === true && (character === "\n" || character === "\t") ? character : escapeOf(character),
  );
}

function escapeOf(character: string): string {
  const named: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };
  return named[character] ?? `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`;
}
