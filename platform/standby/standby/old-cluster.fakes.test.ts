import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { oldClusterProblems } from "./old-cluster.ts";

test(
  "only offsets beyond the promoted ends count",
  withFakes(async ({ source }) => {
    const ends = { same: 2, longer: 5, hidden: 9 };
    for (const [name, end] of Object.entries(ends)) source.write(name, end);
    source.faults["list hidden"] = refusal;
    await source.refresh();
    const problemsOf = (...names: string[]) =>
      oldClusterProblems(
        source,
        new Map(
          names.map((name) => [
            name,
            { sourceTopicId: source.topics.get(name)?.id, topicId: "new", ends: [2] } as never,
          ]),
        ),
      );
    expect(await problemsOf("same", "hidden", "deleted")).toEqual([]);
    expect(await problemsOf("same", "longer")).toMatchObject([
      {
        subject: "both-written",
        kind: "missing",
        text: expect.stringContaining("east:1 has 3 offsets of longer that"),
      },
    ]);
  }),
);
