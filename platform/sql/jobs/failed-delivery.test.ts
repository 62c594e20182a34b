import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { expect, test } from "vitest";
import { type Connector, insertsOnly } from "../connectors/connector.ts";
import { rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";

test("no checkpoint stores half of a failed delivery while its source is still closing", async () => {
  let hasFailed = false;
  const flaky: Connector = {
    name: "flaky",
    abilities: () => insertsOnly(true),
    source: () => ({
      async run(output) {
        if (output.open("0") !== null) return;
        try {
          await output.deliver("0", 2, (input) => {
            input.onRow(rowKinds.insert, [1]);
            const isFirst = !hasFailed;
            hasFailed = true;
            if (isFirst) throw new Error("planned failure");
            input.onRow(rowKinds.insert, [10]);
          });
        } finally {
          await letTimePass(20, "closing takes several checkpoint intervals");
        }
      },
    }),
  };
  const lines: string[] = [];
  const engine = new SqlEngine({ print: (line) => lines.push(line) }, [flaky]);
  const settings = {
    "execution.checkpointing.interval": "1 ms",
    "restart-strategy.exponential-delay.initial-backoff": "1 ms",
    "table.dml-sync": "true",
  };
  const runner = engine.openRunner(new Map(Object.entries(settings)));
  await runner.execute("CREATE TABLE numbers (n INT) WITH ('connector' = 'flaky')");
  await runner.execute("CREATE TABLE total (n INT) WITH ('connector' = 'print')");
  await runner.execute("INSERT INTO total SELECT SUM(n) FROM numbers");
  await engine.close();
  expect(lines.at(-1)).toBe("+U[11]");
});
