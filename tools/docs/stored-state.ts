// Writes the tables of docs/reference/stored-state.md from the inventory. The text around them is written by hand.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inventory } from "@blumfeld/standby/inventory";

const lastHeadings = { copied: "how it is copied", rebuilt: "how it is rebuilt", local: "why it is not copied" };

export function storedStateDocument(root: string): string {
  let page = readFileSync(join(root, "docs", "reference", "stored-state.md"), "utf8");
  for (const [fate, heading] of Object.entries(lastHeadings)) {
    const head = `| data | where | format | ${heading} |\n| --- | --- | --- | --- |\n`;
    const [before, after] = page.split(head);
    if (after === undefined)
      throw new Error(`docs/reference/stored-state.md has no table with the column "${heading}"`);
    const lines = inventory
      .filter((row) => row.fate === fate)
      .map(({ data, format, how, where }) => `| ${data} | ${where} | ${format} | ${how} |\n`);
    page = before + head + lines.join("") + after.replace(/^(\|.*\n)*/, "");
  }
  return page;
}
