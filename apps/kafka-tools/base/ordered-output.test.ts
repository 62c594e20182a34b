// Tests that the output of items that run side by side keeps their order.
import { expect, test } from "vitest";
import { printInOrder } from "./ordered-output.ts";

test("the output has the order of the items, also if one fails", async () => {
  const printed: string[] = [];
  const io = { out: (text: string) => printed.push(text), error: (text: string) => printed.push(`!${text}`) };
  let endFirst = (): void => {};
  const printing = printInOrder(io as never, ["a", "b"], async (own, name) => {
    if (name === "a") {
      await new Promise<void>((resolve) => {
        endFirst = resolve;
      });
      return own.out(name);
    }
    own.error(name);
    endFirst();
    throw new Error("refused");
  });
  await expect(printing).rejects.toThrow("refused");
  expect(printed).toEqual(["a", "!b"]);
});
