// How to write a command that the user can paste. On Windows a program cannot tell whether that will be into cmd or
// into PowerShell, so a hint suits both, or comes in both forms.
import { shellWord } from "@blumfeld/core/base";
import type { Environment } from "./process-rules.ts";
import { cmdWord } from "./program-rules.ts";

export interface ShellRules {
  /** Writes one argument, in quotes if it needs them. */
  word(word: string): string;
  /** The lines that set environment variables for the following commands. */
  setVariables(variables: ReadonlyMap<string, string>): string[];
  /** Joins the parts of a long command. */
  readonly continuation: string;
}

const posix: ShellRules = {
  word: shellWord,
  setVariables: (variables) => [
    `export ${[...variables].map(([name, value]) => `${name}=${shellWord(value)}`).join(" ")}`,
  ],
  continuation: " \\\n  ",
};

/** PowerShell also takes typographic quotes for quotes. */
const powerShellString = (text: string): string => `'${text.replace(/['\u2018-\u201b]/g, "$&$&")}'`;

/** Stands for a word that one of the two shells would expand or run, however it is quoted. */
const placeholder = "NAME";

function windowsWord(word: string): string {
  // cmd expands %a%, and with delayed expansion !a!, even in quotes. A line break would end the command.
  if (/%.*%|!.*!|\p{Cc}/su.test(word)) return placeholder;
  const needsSingleQuotes = /[$`\u201c-\u201e]/.test(word);
  // cmd does not know single quotes. PowerShell passes a word on to npm's blum.cmd without escaping its double quotes.
  if (needsSingleQuotes ? /[&|<>^"]/.test(word) : word.includes('"') && /[&|<>^]/.test(word)) return placeholder;
  return needsSingleQuotes ? powerShellString(word) : cmdWord(word);
}

const windows: ShellRules = {
  word: windowsWord,
  setVariables: (variables) => [
    "In PowerShell:",
    ...[...variables].map(([name, value]) => `  $env:${name} = ${powerShellString(value)}`),
    "In cmd:",
    ...[...variables].map(([name, value]) => `  set "${name}=${value}"`),
  ],
  continuation: " ",
};

/** Git Bash and the other shells of MSYS2 set MSYSTEM. */
export function shellRulesOf(platform: string = process.platform, environment: Environment = process.env): ShellRules {
  return platform === "win32" && environment.MSYSTEM === undefined ? windows : posix;
}

/** Writes an argument of a hint for the shells of this machine. */
export function hintWord(word: string): string {
  return shellRulesOf().word(word);
}

/** Rewrites the single quotes in the examples of a help text, which cmd would pass on as a part of the argument. */
export function withLocalExamples(help: string, rules = shellRulesOf()): string {
  if (rules === posix) return help;
  return help.replace(/^ {2}blum .*/gm, (line) =>
    line.replace(/"[^"]*"|(?<= )'([^']*)'(?= |$)/g, (quoted, word?: string) =>
      word === undefined ? quoted : rules.word(word),
    ),
  );
}
