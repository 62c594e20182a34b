// What runs in ksqlDB must end when its user loses a permission. That takes ten seconds, in which the matrix goes on.
import { Producer } from "@blumfeld/client";
import { expect } from "vitest";
import type { World } from "../world.ts";
import { ksql, mustRun, on, openPush, ownNames, startQuery } from "./ksql-scene.ts";

const patiently = { interval: 200, timeout: 120_000 };

/** Starts the rival's queries, and withdraws what they need. Returns the function that checks what became of them. */
export async function withdrawPermissions(world: World): Promise<() => Promise<void>> {
  const { cluster } = world;
  await cluster.admin.createTopics(["lent", "other-lent"].map((name) => ({ name, partitions: 1 })));
  const read = "allow rival read topic:lent";
  await cluster.add(read, "allow rival describe topic:lent", ...ownNames("rival", "query_CSAS_OTHER_"));
  const write = async (note: string): Promise<void> => {
    await using producer = new Producer(cluster.as("admin"));
    await producer.send({ topic: "lent", value: JSON.stringify({ note }) });
  };
  const copies = async () => (await ksql(world, "rival", "SELECT * FROM other_lent")).text;
  await write("early");
  const id = await startQuery(
    world,
    "rival",
    `CREATE STREAM lent (note STRING) ${on("lent")}; CREATE STREAM other_lent ${on("other-lent")} AS SELECT * FROM lent`,
  );
  await expect.poll(copies, patiently).toContain("early");
  const pushes = [
    await openPush(world, "rival", "SELECT * FROM lent EMIT CHANGES", "early"),
    await openPush(world, "rival", "PRINT 'lent' FROM BEGINNING", "early", true),
  ];
  await cluster.remove(read);

  return async () => {
    for (const { ended } of pushes) expect((await ended).text).toMatch(/"error_code":403/);
    const described = async () => (await mustRun(world, "rival", `EXPLAIN ${id}`)).queryDescription;
    await expect.poll(described, patiently).toMatchObject({
      state: "ERROR",
      queryErrors: expect.arrayContaining([
        expect.objectContaining({ errorMessage: expect.stringContaining("no read permission on topic lent") }),
      ]),
    });
    await write("late");
    expect(await copies()).not.toContain("late");
    await cluster.add(read);
    await mustRun(world, "rival", `PAUSE ${id}; RESUME ${id}`);
    await expect.poll(copies, patiently).toContain("late");
    await mustRun(world, "rival", "DROP STREAM other_lent");
  };
}
