import { expect, test } from "vitest";
import { rowKinds } from "../../operators/index.ts";
import { isNormalized } from "./upserts.ts";

type Kinds = (keyof typeof rowKinds)[];

test.each<[Kinds, number[], boolean, boolean]>([
  [["insert", "updateAfter"], [0], false, true],
  [["insert", "delete"], [0], true, false],
  [["updateBefore", "updateAfter"], [0], false, false],
  [["updateBefore", "updateAfter"], [0], true, true],
  [["updateBefore", "updateAfter"], [], true, false],
])("%j with the key %j (repeated: %s) need their last rows stored: %s", (kinds, primaryKey, isRepeated, expected) => {
  const sends = kinds.map((kind) => rowKinds[kind]);
  const context = { abilities: () => ({ sends }), settings: { sourceRepeatsChanges: isRepeated } };
  expect(isNormalized({ primaryKey } as never, context as never)).toBe(expected);
});
