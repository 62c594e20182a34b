// Reads the files and the commands of docs/start/pipeline.md, so that the test runs exactly what the manual tells a user.
import { readFileSync } from "node:fs";

const page = readFileSync(new URL("../../../docs/start/pipeline.md", import.meta.url), "utf8");

/** The text of the code block that has this file name after its language. */
export function fileOfPage(name: string): string {
  const found = [...page.matchAll(/^```\w+ (\S+)\n(.*?)^```/gms)].find((block) => block[1] === name);
  if (found === undefined) throw new Error(`docs/start/pipeline.md has no block for ${name}`);
  return found[2]!;
}

/** The arguments of the page's `blum` commands that begin with these words. */
export function commandsOfPage(start: string): string[][] {
  const found = page.split("\n").filter((line) => line.startsWith(`npx blum ${start}`));
  if (found.length === 0) throw new Error(`docs/start/pipeline.md has no command blum ${start}`);
  return found.map((line) => line.replaceAll("'", "").split(" ").slice(2));
}

export const commandOfPage = (start: string): string[] => commandsOfPage(start)[0]!;
