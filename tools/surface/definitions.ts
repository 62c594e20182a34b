// Lists a table of settings, with a line for each: `tasks.max | int | 1`.
import type { Definition } from "@blumfeld/core/model/settings";

export function definitionLines(definitions: Readonly<Record<string, Definition>>): string[] {
  return Object.entries(definitions).map(([name, { defaultText, required, type }]) => {
    const otherwise = required ? "required" : defaultText === null ? "none" : JSON.stringify(defaultText);
    return `${name} | ${type.toLowerCase()} | ${otherwise}`;
  });
}
