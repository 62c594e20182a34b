// The advice for a group that is behind depends on whether it belongs to a service.
import { expect, test } from "vitest";
import { adviceOf } from "./cause-words.ts";

test.each([
  ["billing", "blum group"],
  ["connect-hook", "blum connector status hook"],
  ["_confluent-ksql-default_query_CTAS_1", "SHOW QUERIES"],
])("the advice for the standing group %s names %s", (group, command) => {
  const stuck = {
    kind: "stuck",
    topic: "orders",
    partition: 0,
    offset: 3,
    sinceMs: 0,
    still: 1,
    partitions: 1,
  } as const;
  for (const cause of [{ kind: "nobody", sinceMs: null } as const, stuck])
    expect(adviceOf(group, cause)).toContain(command);
  expect(adviceOf(group, { kind: "member", member: "a", share: 1 })).toContain("look at that process");
});
