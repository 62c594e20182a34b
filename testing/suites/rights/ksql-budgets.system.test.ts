// One login cannot use up what ksqlDB's metastore has for all.
import { expect, onTestFinished, test } from "vitest";
import { ksql, mustRun } from "./rows/ksql-scene.ts";
import { startWorld } from "./world.ts";

const typesFrom = (first: number, count: number): string =>
  Array.from({ length: count }, (_, at) => `CREATE TYPE kind_${first + at} AS INT`).join(";");

test("a user who has used up their custom types is refused, and others are not", async () => {
  const world = await startWorld("password");
  onTestFinished(() => world.close());
  await mustRun(world, "rival", typesFrom(0, 249));
  const refused = await ksql(world, "rival", typesFrom(249, 2));
  expect(refused.status).toBeGreaterThanOrEqual(400);
  expect(refused.text).toContain("blumfeld.budget.types");
  await mustRun(world, "owner", typesFrom(300, 1));
  await mustRun(world, "rival", `DROP TYPE kind_0; ${typesFrom(400, 1)}`);
}, 120_000);
