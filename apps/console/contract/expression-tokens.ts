// Splits an expression into its tokens.

export type Token =
  | { readonly kind: "number"; readonly value: string; readonly at: number }
  | { readonly kind: "text"; readonly value: string; readonly at: number }
  | { readonly kind: "name"; readonly value: string; readonly at: number }
  | { readonly kind: "mark"; readonly value: string; readonly at: number }
  | { readonly kind: "end"; readonly value: ""; readonly at: number };

const expressionCharsMax = 4_000;

const token =
  /\s*(?:((?:\d+(?:_\d+)*(?:\.\d+)?|(?<![\p{L}\p{N}_$)\]])\.\d+)(?:[eE][+-]?\d+)?)|("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|([\p{L}_$][\p{L}\p{N}_$]*)|(===|!==|==|!=|<=|>=|=>|&&|\|\||\?\?|\?\.|[-+*/%<>!?:.,()[\]]))/uy;

export function tokensOf(expression: string): Token[] {
  if (expression.length > expressionCharsMax)
    throw new SyntaxError(`the expression has ${expression.length} characters; ${expressionCharsMax} are allowed`);
  const tokens: Token[] = [];
  for (let position = 0; ;) {
    token.lastIndex = position;
    const found = token.exec(expression);
    if (found === null) {
      const rest = expression.slice(position).trimStart();
      if (rest !== "")
        throw expressionError(`${JSON.stringify([...rest][0])} does not belong here`, expression.length - rest.length);
      return [...tokens, { kind: "end", value: "", at: expression.length }];
    }
    const [whole, number, text, name, mark] = found;
    const at = position + (whole.length - whole.trimStart().length);
    position += whole.length;
    if (number !== undefined) tokens.push({ kind: "number", value: number.replaceAll("_", ""), at });
    else if (text !== undefined) tokens.push({ kind: "text", value: unquoteString(text), at });
    else if (name !== undefined) tokens.push({ kind: "name", value: name, at });
    else tokens.push({ kind: "mark", value: mark!, at });
  }
}

export const expressionError = (message: string, at: number): Error =>
  new SyntaxError(`the expression cannot be read at character ${at + 1}: ${message}`);

const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", f: "\f", 0: "\0" };

function unquoteString(quoted: string): string {
  return quoted
    .slice(1, -1)
    .replace(/\\(?:u([\da-fA-F]{4})|(.))/gs, (_, code: string | undefined, plain: string | undefined) =>
      code === undefined ? (escapes[plain!] ?? plain!) : String.fromCharCode(Number.parseInt(code, 16)),
    );
}
