// Tests which topics are deleted with a streams group.
import { processIo } from "@blumfeld/terminal/io";
import { expect, test, vi } from "vitest";
import { createKafkaStreamsGroupsCommand } from "./kafka-streams-groups.ts";

const admin = vi.hoisted(() => ({
  describeStreamsGroups: async (groupIds: string[]) =>
    groupIds.map((groupId) => {
      const subtopologies = [{ sourceTopics: ["in"], changelogTopics: [{ name: `${groupId}-sums-changelog` }] }];
      return { groupId, error: null, members: [], subtopologies };
    }),
  listTopics: async () => [{ name: "shop-blumfeld-offsets-changelog" }, { name: "other-blumfeld-offsets-changelog" }],
  deleteGroups: async () => [],
  deleteTopics: vi.fn(async (_names: string[]) => []),
}));

vi.mock("./client-properties.ts", () => ({
  withAdmin: (_io: unknown, _flags: unknown, work: (given: unknown) => unknown) => work(admin),
}));

test("all internal topics include the copies of offsets, if the application has them", async () => {
  const line = "--bootstrap-server 127.0.0.1:1 --delete --group shop --group java --delete-all-internal-topics";
  await createKafkaStreamsGroupsCommand({ ...processIo, out() {} }).parseAsync(line.split(" "), { from: "user" });
  const deleted = ["shop-sums-changelog", "java-sums-changelog", "shop-blumfeld-offsets-changelog"];
  expect(admin.deleteTopics).toHaveBeenCalledWith(deleted);
});
