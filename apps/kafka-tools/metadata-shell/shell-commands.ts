// The commands of the metadata shell. They work like a shell's commands for files, such as `cat` and `cd`. Their output is that of Apache Kafka's shell.
import { findNodes } from "./find-nodes.ts";
import type { MetadataFolder, MetadataNode } from "./metadata-tree.ts";

interface ShellCommand {
  readonly summary: string;
  /** How the command is called, for example `cat path…`. Shown by `man`. */
  readonly usage: string;
  /** How many arguments the command takes: the minimum and the maximum. */
  readonly arguments: readonly [least: number, most: number];
  /** Whether the command only looks at the metadata. Such a command may be run directly from the command line, without an interactive shell. */
  readonly isLook: boolean;
}

const any = Number.POSITIVE_INFINITY;

const shellCommands = {
  cat: { summary: "show what files hold", usage: "cat path…", arguments: [1, any], isLook: true },
  cd: { summary: "go to a folder, or to the root", usage: "cd [folder]", arguments: [0, 1], isLook: false },
  exit: { summary: "leave", usage: "exit", arguments: [0, 0], isLook: false },
  find: { summary: "name all that is below a path", usage: "find [path…]", arguments: [0, any], isLook: true },
  help: { summary: "list the commands", usage: "help", arguments: [0, 0], isLook: false },
  history: { summary: "list what was typed", usage: "history [count]", arguments: [0, 1], isLook: false },
  ls: { summary: "list what is in a folder", usage: "ls [path…]", arguments: [0, any], isLook: true },
  man: { summary: "explain one command", usage: "man command", arguments: [1, 1], isLook: false },
  pwd: { summary: "tell the present folder", usage: "pwd", arguments: [0, 0], isLook: false },
  tree: { summary: "show files and what they hold", usage: "tree path…", arguments: [1, any], isLook: true },
} as const satisfies Record<string, ShellCommand>;

export type ShellCommandName = keyof typeof shellCommands;

/** An error for the user: the command or path does not exist. */
export class ShellProblem extends Error {
  override name = "ShellProblem";
}

export class MetadataShell {
  readonly #root: MetadataFolder;
  readonly #out: (line: string) => void;
  #folder: readonly string[] = [];
  readonly #typed: string[] = [];

  constructor(root: MetadataFolder, out: (line: string) => void) {
    this.#root = root;
    this.#out = out;
  }

  /**
   * Runs a line that was typed at the terminal. Returns false if the shell should end. Throws ShellProblem if the command or a path does not exist, or if the
   * arguments are wrong.
   */
  runLine(line: string): boolean {
    const words = wordsOf(line);
    if (words.length === 0) return true;
    this.#typed.push(line.trim());
    const [name, ...rest] = words;
    this.#run(name!, rest, Object.keys(shellCommands) as ShellCommandName[]);
    return name !== "exit";
  }

  /**
   * Runs one command that was given on the command line, without an interactive shell. Throws ShellProblem if the command or a path does not exist, or if the
   * arguments are wrong.
   */
  look(name: string, paths: readonly string[]): void {
    const names = Object.keys(shellCommands) as ShellCommandName[];
    this.#run(
      name,
      paths,
      names.filter((each) => shellCommands[each].isLook),
    );
  }

  /** Paths that begin with `text`, for completion with the Tab key. */
  completionsOf(text: string): string[] {
    const head = text.slice(0, text.lastIndexOf("/") + 1);
    return findNodes(this.#root, this.#folder, head === "" ? "." : head).flatMap(({ node }) =>
      typeof node === "string"
        ? []
        : [...node.keys()].map((name) => head + name).filter((path) => path.startsWith(text)),
    );
  }

  #run(name: string, words: readonly string[], known: readonly ShellCommandName[]): void {
    const command = known.find((each) => each === name);
    if (command === undefined)
      throw new ShellProblem(`invalid choice: '${name}' (choose from ${known.map((each) => `'${each}'`).join(", ")})`);
    const [least, most] = shellCommands[command].arguments;
    if (words.length < least) throw new ShellProblem(`too few arguments: ${shellCommands[command].usage}`);
    if (words.length > most) throw new ShellProblem(`unrecognized arguments: '${words.slice(most).join(" ")}'`);
    switch (command) {
      case "cat":
        return this.#each("cat", words, (node, path) => {
          if (typeof node !== "string") throw new ShellProblem(`cat: ${path}: Is a directory`);
          this.#out(node);
        });
      case "find":
        return this.#each("find", words.length > 0 ? words : ["."], (node, path) => this.#findBelow(node, path));
      case "tree":
        return this.#each("tree", words, (node) => this.#tree(node, ""));
      case "ls":
        return this.#list(words.length > 0 ? words : ["."]);
      case "cd":
        return this.#each("cd", [words[0] ?? "/"], (node, path, place) => {
          if (typeof node === "string") throw new ShellProblem(`cd: ${path}: not a directory.`);
          this.#folder = place;
        });
      case "pwd":
        return this.#out(`/${this.#folder.join("/")}`);
      case "history":
        return this.#history(words[0]);
      case "help":
        for (const [each, { summary }] of Object.entries(shellCommands)) this.#out(`  ${each.padEnd(8)} ${summary}`);
        return;
      case "man":
        return this.#explain(words[0]!);
      case "exit":
    }
  }

  /**
   * Calls `show` for everything that the patterns match, even if some of them match nothing. Then throws a ShellProblem that lists all problems, if there were
   * any.
   */
  #each(
    command: ShellCommandName,
    patterns: readonly string[],
    show: (node: MetadataNode, path: string, place: readonly string[]) => void,
  ): void {
    const problems: string[] = [];
    for (const pattern of patterns) {
      const found = findNodes(this.#root, this.#folder, pattern);
      if (found.length === 0)
        problems.push(`${command}: ${pattern}: no such ${command === "cd" ? "directory" : "file or directory"}.`);
      for (const { node, path } of found) {
        try {
          show(node, found.length === 1 ? pattern : `/${path.join("/")}`, path);
        } catch (error) {
          if (!(error instanceof ShellProblem)) throw error;
          problems.push(error.message);
        }
      }
    }
    if (problems.length > 0) throw new ShellProblem(problems.join("\n"));
  }

  #findBelow(node: MetadataNode, path: string): void {
    this.#out(path);
    if (typeof node === "string") return;
    for (const [name, make] of node) this.#findBelow(make(), `${path.replace(/\/$/, "")}/${name}`);
  }

  #tree(node: MetadataNode, indent: string): void {
    if (typeof node === "string") return this.#out(indent + node);
    for (const [name, make] of node) {
      this.#out(`${indent}${name}:`);
      this.#tree(make(), `${indent}  `);
    }
  }

  /** Lists files first, then each folder's content, with the folder's name if there are several. */
  #list(patterns: readonly string[]): void {
    const files: string[] = [];
    const folders: [name: string, folder: MetadataFolder][] = [];
    try {
      this.#each("ls", patterns, (node, _path, place) => {
        const name = place.at(-1) ?? "/";
        if (typeof node === "string") files.push(name);
        else folders.push([name, node]);
      });
    } finally {
      const blocks = folders.map(([name, folder]) => {
        const names = [...folder.keys()];
        return files.length + folders.length > 1 ? [`${name}:`, ...names] : names;
      });
      const lines = (files.length > 0 ? [files, ...blocks] : blocks).flatMap((block, at) =>
        at > 0 ? ["", ...block] : block,
      );
      for (const line of lines) this.#out(line);
    }
  }

  #history(count = "Infinity"): void {
    if (!(Number(count) >= 0)) throw new ShellProblem(`history: ${count} is not a valid number of entries`);
    for (const [at, line] of [...this.#typed.entries()].slice(Math.max(0, this.#typed.length - Number(count))))
      this.#out(`${String(at).padStart(5)}  ${line}`);
  }

  #explain(name: string): void {
    if (!Object.hasOwn(shellCommands, name))
      throw new ShellProblem(`man: unknown command ${name}. Type help to get a list of commands.`);
    const { summary, usage } = shellCommands[name as ShellCommandName];
    this.#out(`${name}: ${summary}\n\nusage: ${usage}`);
  }
}

/** Splits a line into words. A word in quotes may contain blanks. */
function wordsOf(line: string): string[] {
  const words = line.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, (_, one = "", other = "") => one + other));
}
