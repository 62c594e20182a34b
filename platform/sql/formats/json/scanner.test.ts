import { expect, test } from "vitest";
import { BadJson, JsonScanner } from "./scanner.ts";

/** Whether `read` succeeds. It may only fail with an error of this class. */
function succeeds(read: () => unknown, refusal: new () => Error): boolean {
  try {
    read();
    return true;
  } catch (error) {
    if (error instanceof refusal) return false;
    throw error;
  }
}

test("a number that no column reads is skipped if JSON.parse accepts it, and refused otherwise", () => {
  const longer = (texts: readonly string[]): string[] =>
    texts.flatMap((text) => [..."01-+.eE"].map((character) => text + character));
  const scanner = new JsonScanner();
  const differing: string[] = [];
  for (let numbers = longer([""]); numbers[0]!.length <= 4; numbers = longer(numbers))
    for (const number of numbers) {
      const text = `[${number}]`;
      scanner.load(text);
      if (succeeds(() => scanner.skip(), BadJson) !== succeeds(() => JSON.parse(text), SyntaxError))
        differing.push(number);
    }
  expect(differing).toEqual([]);
});
