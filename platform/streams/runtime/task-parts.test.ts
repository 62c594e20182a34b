import { type ListedTopic, string } from "@blumfeld/client";
import { expect, test } from "vitest";
import { StreamsBuilder } from "../index.ts";
import { TaskParts } from "./task-parts.ts";

test("an old list of topics that comes late does not replace a newer one", async () => {
  const builder = new StreamsBuilder();
  builder.stream(/shop-.*/, { key: string(), value: string() }).to("all");
  const answers: ((topics: ListedTopic[]) => void)[] = [];
  let now = 0;
  const parts = new TaskParts({
    topology: builder.build().definition,
    applicationId: "shops",
    listTopics: () => new Promise((resolve) => answers.push(resolve)),
    clock: { monotonicMs: () => now++, wallMs: () => 0 },
  });
  const { signal } = new AbortController();
  const updates = [parts.update(signal), parts.update(signal)];
  const topicsOf = (...names: string[]) => names.map((name) => ({ name, isInternal: false }) as ListedTopic);
  answers[1]!(topicsOf("shop-north", "shop-south", "shop-blumfeld-offsets-changelog"));
  await updates[1];
  answers[0]!(topicsOf("shop-north"));
  await updates[0];
  expect(parts.list[0]!.group.sourceTopics).toEqual(["shop-north", "shop-south"]);
});
