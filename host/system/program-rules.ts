// How a command, as a user types it, becomes a process. Linux and macOS find and start every program themselves.
// Windows starts only executables: the search by PATHEXT, and batch files such as npm.cmd, are the work of its shell.
import { win32 } from "node:path";
import type { Environment } from "./process-rules.ts";

export interface ProgramSearch {
  readonly platform: string;
  readonly environment: Environment;
  readonly workingDirectory: string;
  isFile(path: string): boolean;
}

/** The arguments for Node's `spawn`. */
export interface Launch {
  readonly file: string;
  readonly args: readonly string[];
  readonly options: { readonly env: Environment; readonly windowsVerbatimArguments?: true };
}

/** Thrown for arguments that would not reach the program as they are. */
export class ArgumentsRefused extends Error {}

const extensionsDefault = ".COM;.EXE;.BAT;.CMD";
/** The commands that cmd.exe has built in, and that are of use outside of a batch file. */
const builtIn = /^(cd|copy|del|dir|echo|exit|md|mkdir|move|rd|ren|rmdir|set|start|type|ver)$/i;
const lineLengthMax = 8191;
/**
 * cmd.exe has no escape for `%` within quotes. So an empty substring of the variable `cd` follows each percent sign,
 * which keeps it from beginning a variable's name.
 */
const percentSign = "%%cd:~,%";

/** A command that is not found is returned as it is, so that starting it fails with the system's own error. */
export function launchOf(command: string, args: readonly string[], search: ProgramSearch): Launch {
  const options = { env: search.environment };
  if (search.platform !== "win32") return { file: command, args, options };
  const file = findProgram(command, search);
  if (file === undefined)
    return builtIn.test(command) ? throughCmd(command, args, search) : { file: command, args, options };
  if (/\.(exe|com)$/i.test(file)) return { file, args, options };
  if (/\.ps1$/i.test(file)) return { file: "powershell.exe", args: ["-NoProfile", "-File", file, ...args], options };
  return throughCmd(file, args, search);
}

function variableOf({ environment }: ProgramSearch, wanted: string): string | undefined {
  return Object.entries(environment).find(([name]) => name.toUpperCase() === wanted)?.[1];
}

/** Searches as cmd.exe does. A file without an extension, such as the shell script `npm` beside npm.cmd, is no program. */
function findProgram(command: string, search: ProgramSearch): string | undefined {
  const entriesOf = (list = ""): string[] => list.replaceAll('"', "").split(";").filter(Boolean);
  const names = entriesOf(variableOf(search, "PATHEXT") || extensionsDefault).map((extension) => command + extension);
  if (win32.extname(command) !== "") names.unshift(command);
  const here = variableOf(search, "NODEFAULTCURRENTDIRECTORYINEXEPATH") === undefined ? ["."] : [];
  const folders = /[\\/:]/.test(command) ? ["."] : [...here, ...entriesOf(variableOf(search, "PATH"))];
  return folders
    .flatMap((folder) => names.map((name) => win32.resolve(search.workingDirectory, folder, name)))
    .find((path) => search.isFile(path));
}

function throughCmd(file: string, args: readonly string[], search: ProgramSearch): Launch {
  const broken = args.find((arg) => /[\r\n]/.test(arg));
  if (broken !== undefined)
    throw new ArgumentsRefused(`cmd.exe cannot pass the line break in ${JSON.stringify(broken)} to ${file}`);
  const line = [file, ...args].map(cmdWord).join(" ").replaceAll("%", percentSign);
  if (line.length > lineLengthMax)
    throw new ArgumentsRefused(
      `the command line for ${file} has ${line.length} characters, and cmd.exe takes at most ${lineLengthMax}`,
    );
  return {
    file: win32.join(variableOf(search, "SYSTEMROOT") ?? "C:\\Windows", "System32", "cmd.exe"),
    // Run no AutoRun commands, allow substrings, expand no `!name!`, and remove only the outermost quotes.
    args: ["/d", "/e:on", "/v:off", "/s", "/c", `"${line}"`],
    options: { env: search.environment, windowsVerbatimArguments: true },
  };
}

/**
 * Quotes a word for cmd.exe, except for its percent signs. A quote is doubled, because after `\"` cmd.exe would take
 * the rest for unquoted. So the word stays text however many batch files pass it on.
 */
export function cmdWord(word: string): string {
  if (/^[\w+:./\\-]+$/.test(word)) return word;
  // Programs halve the backslashes that stand before a quote.
  return `"${word.replace(/(\\+)(?="|$)/g, "$1$1").replaceAll('"', '""')}"`;
}
