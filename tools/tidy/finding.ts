// A violation of a lint rule, and what the rules need to know about source files.

export interface Finding {
  readonly file: string;
  /** The line number, starting at 1, or 0 for the whole file. */
  readonly line: number;
  readonly rule: string;
  /** What is wrong and why it matters, so that nobody has to look up the rule. */
  readonly message: string;
  readonly isWarning?: boolean;
}

export interface SourceFile {
  /** The path from the project's root, with `/` between folders on every system. */
  readonly path: string;
  readonly text: string;
}

export function lineAt(text: string, position: number): number {
  let line = 1;
  for (let at = text.indexOf("\n"); at >= 0 && at < position; at = text.indexOf("\n", at + 1)) line += 1;
  return line;
}

/** Whether the file is a test or a helper of tests. Those may import testing/ and use what shipped code may not. */
export function isTest(path: string): boolean {
  return /\.(test|golden|sim|fuzz|bench)\.tsx?$/.test(path) || /^testing\/|\/test-support\//.test(path);
}

export function isTypeScript(path: string): boolean {
  return /\.tsx?$/.test(path);
}

export function isGenerated(path: string): boolean {
  return path.includes("/generated/");
}
