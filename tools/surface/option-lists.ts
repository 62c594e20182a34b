// Reads the files `NAME.options.txt` under platform/. original-options.test.ts describes their form.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Words in the names of options that bear on encryption, or on which data is sent. */
export const weighty = new RegExp(
  "(^|[._-])(ssl|tls|sse|ssea|kms|csfle|encrypt\\w*|cipher\\w*|keystore|truststore|secure|mask\\w*|truncate|" +
    "includ\\w*|exclud\\w*|whitelist|blacklist|filter\\w*|skip\\w*|drop)($|[._-])",
  "i",
);

function listFiles(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === "node_modules" ? [] : listFiles(path);
    return entry.name.endsWith(".options.txt") ? [path] : [];
  });
}

/** The original's options for each component that a heading names. */
export function optionLists(): Map<string, string[]> {
  const lists = new Map<string, string[]>();
  for (const file of listFiles(fileURLToPath(new URL("../../platform", import.meta.url)))) {
    const text = readFileSync(file, "utf8").replace(/#.*/g, "");
    for (const [, heading, options] of text.matchAll(/\[([^\]]+)\]([^[]*)/g))
      for (const name of heading!.trim().split(/[\s,]+/))
        lists.set(name, [...(lists.get(name) ?? []), ...(options!.match(/\S+/g) ?? [])]);
  }
  return lists;
}
