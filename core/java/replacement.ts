// Replacement texts of Java's regular expressions: $1 and ${name} stand for groups, and a backslash takes the next character as it is.

/** Replaces `$1` and `${name}` in a replacement text with the groups of the match. Throws an error for a group that the pattern does not have. */
export function javaReplacement(text: string, match: RegExpExecArray): string {
  return text.replace(/\\([\s\S]?)|\$(?:\{([^}]*)\}|(\d+))?/g, (token, escaped, name, digits) => {
    if (token.startsWith("\\")) {
      if (escaped === "") throw new Error(`replacement=${text} ends with a backslash; write two for one`);
      return escaped as string;
    }
    if (name !== undefined) {
      if (match.groups === undefined || !Object.hasOwn(match.groups, name))
        throw new Error(`replacement=${text} names the group ${name}, which the regular expression does not have`);
      return match.groups[name] ?? "";
    }
    if (digits === undefined)
      throw new Error(`replacement=${text} has a $ without a group; write \\$ for a dollar sign`);
    return numbered(text, digits as string, match);
  });
}

/** In a replacement text, `$12` is group 12 if the regular expression has that many groups, otherwise group 1 with a 2 after it. */
function numbered(text: string, digits: string, match: RegExpExecArray): string {
  let length = digits.length;
  while (length > 1 && Number(digits.slice(0, length)) >= match.length) length--;
  const group = Number(digits.slice(0, length));
  if (group >= match.length)
    throw new Error(`replacement=${text} names the group ${group}, and the regular expression has ${match.length - 1}`);
  return (match[group] ?? "") + digits.slice(length);
}
