// Tests what a query does between the rows of a source that never waits.
import { seededRandom } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { type Connector, sinkOnly } from "../connectors/connector.ts";
import { rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";
import { StateCache } from "./state-cache.ts";
import { sliceMs } from "./time-slice.ts";

test("a busy query checks its cache after each batch, and lets other work run once in each time slice", async () => {
  using memoryChecks = vi.spyOn(StateCache.prototype, "isFull", "get");
  let nowMs = 0;
  const events: string[] = [];
  const busy: Connector = {
    name: "busy",
    abilities: () => ({ ...sinkOnly([rowKinds.insert]), sends: [rowKinds.insert], isBounded: true }),
    source: () => ({
      async run(output) {
        output.open("a");
        systemTimers.nextTurn(() => events.push("other work"));
        for (const position of [1, 2, 3]) {
          memoryChecks.mockClear();
          await output.deliver("a", position, () => {
            nowMs += sliceMs / 2;
          });
          events.push(memoryChecks.mock.calls.length > 0 ? "checked" : "unchecked");
        }
      },
    }),
  };
  const clock = { wallMs: () => 0, monotonicMs: () => nowMs };
  const engine = new SqlEngine({ clock, timers: systemTimers, random: seededRandom(1), print() {} }, [busy]);
  const runner = engine.openSession();
  await runner.execute("CREATE TABLE busy (n INT) WITH ('connector' = 'busy')");
  await runner.execute("CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole')");
  await runner.execute("INSERT INTO nowhere SELECT n FROM busy");
  await engine.jobs.all()[0]!.done;
  await engine.jobs.close();
  expect(events).toEqual(["checked", "other work", "checked", "checked"]);
});
