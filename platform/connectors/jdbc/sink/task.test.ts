// Tests that a sink tries its login before it has records.
import { expect, test, vi } from "vitest";
import { JdbcSinkTask, type SinkPlan } from "./task.ts";

test("an idle sink connects until its login has worked once", async () => {
  const close = vi.fn();
  const connect = vi.fn().mockRejectedValueOnce(new Error("wrong password")).mockResolvedValue({ close });
  const context = { config: {} } as ConstructorParameters<typeof JdbcSinkTask>[0];
  const task = new JdbcSinkTask(context, { dialect: { connect } } as unknown as SinkPlan);
  await expect(task.put([])).rejects.toThrow("wrong password");
  await task.put([]);
  await task.put([]);
  expect([connect.mock.calls.length, close.mock.calls.length]).toEqual([2, 1]);
});
