// A connector that waits for another system is RUNNING, but not healthy.
import { expect, test } from "vitest";
import { connectorUser } from "./connector-users.ts";

test("only a task that waits gives a running connector a fault", () => {
  const faults = ["Waits for the other system: refused", "The task was restarted"].map((trace) => {
    const status = { connector: { state: "RUNNING" }, tasks: [{ state: "RUNNING", trace }] };
    return connectorUser("shop", { status } as never, [], []).fault;
  });
  const text = "connector shop stands still: Waits for the other system: refused";
  expect(faults).toEqual([{ level: "problem", label: "waiting", text }, null]);
});
