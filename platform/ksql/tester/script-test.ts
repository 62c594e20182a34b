// Runs a script with its own INSERT and ASSERT statements, as ksqlDB's test runner does.
import type { ScriptStatement } from "../syntax/script.ts";
import { Assertions, isAssertion } from "./assertions.ts";
import { TestFailure } from "./failure.ts";
import { MemoryEngine, type TesterOptions } from "./memory-engine.ts";

/**
 * All queries process what a statement has written before the next one runs. A query does not see what was written
 * before it was created. Rejects with a TestFailure.
 */
export async function runScriptTest(
  statements: readonly ScriptStatement[],
  options: TesterOptions = {},
): Promise<void> {
  const engine = new MemoryEngine({ ...options, skipsEarlierRecords: true });
  const assertions = new Assertions(engine);
  try {
    for (const [index, part] of statements.entries()) {
      try {
        const statement = engine.session.parse(part);
        await (isAssertion(statement) ? assertions.check(statement) : engine.execute(statement));
      } catch (error) {
        throw TestFailure.of(error, index);
      }
      await engine.queries.catchUp().catch((error: unknown) => {
        throw new TestFailure("record", error, index);
      });
    }
  } finally {
    await engine.close();
  }
}
