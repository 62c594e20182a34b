// Writes the description from a schema as a comment of generated TypeScript.

export function docComment(indent: string, text: string | null): string {
  if (text === null || text.trim() === "") return "";
  // The text comes from the schema, and must not be able to end the generated comment.
  const lines = text
    .trim()
    .replaceAll("*/", "*\\/")
    .split(/\r\n|[\n\r\u2028\u2029]/);
  if (lines.length === 1) return `${indent}/** ${lines[0]} */\n`;
  return `${indent}/**\n${lines.map((line) => `${indent} * ${line}`.trimEnd()).join("\n")}\n${indent} */\n`;
}
