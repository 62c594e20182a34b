import { expect, test } from "vitest";
import { epochsFrom } from "./offset-epochs.ts";

test.each([
  [0, 10, 3, 3],
  [0, 11, 3, 3],
  [0, 10, 0, 0],
  [0, 9, 3, undefined],
  [0, 10, -1, undefined],
  [1, 10, 3, undefined],
])(
  "a position in partition %i at %i with the epoch %i gives offset 10 the epoch %s",
  (partition, offset, leaderEpoch, wanted) => {
    const committed = { topic: "t", partition: 0, offset: 10 };
    const found = [committed].map(epochsFrom([{ topic: "t", partition, offset, leaderEpoch }]));
    expect(found).toEqual([{ ...committed, leaderEpoch: wanted }]);
  },
);
