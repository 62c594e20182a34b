// Tests the console on a cluster that has lost one of its three brokers.

import { Admin, Producer } from "@blumfeld/client";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { startCluster } from "blumfeld";
import { expect, test } from "vitest";
import type { GetRoutes } from "../contract/index.ts";
import { startConsole } from "../index.ts";

/** Longer than the test may take: a page that waited for the lost broker would never open. */
const apiTimeoutMs = 3_600_000;

test("with a broker away, every page opens and names what is missing, and the other partitions can be read", async () => {
  await using cluster = await startCluster({ brokers: 3 });
  const bootstrapServers = cluster.bootstrap;
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: "single", assignments: [[1], [2], [3]] });
  {
    await using producer = new Producer({ bootstrapServers });
    await producer.send([0, 1, 2].map((partition) => ({ topic: "single", partition, value: `of ${partition}` })));
  }
  const web = await startConsole({ bootstrapServers, port: 0, client: { apiTimeoutMs } });
  try {
    const page = new ConsoleClient(web.url);
    await page.get("api/overview");
    const prepared = await page.post("api/downloads", { topics: ["single"], format: "csv" });
    await cluster.nodes[2]!.stop();

    const open = async <Path extends keyof GetRoutes>(path: Path, query: GetRoutes[Path]["query"] = {} as never) => {
      const answer = await page.get(path, query);
      expect(answer, path).not.toHaveProperty("code");
      return answer;
    };
    for (const path of [
      "session",
      "overview",
      "checks",
      "topics",
      "groups",
      "moves",
      "transactions",
      "access",
    ] as const)
      await open(`api/${path}`);
    const { brokers } = await open("api/brokers");
    expect(brokers.value!.map(({ error, id }) => [id, error?.code])).toEqual([
      [1, undefined],
      [2, undefined],
      [3, "BROKER_NOT_AVAILABLE"],
    ]);
    const { partitions } = await open("api/topic", { name: "single" });
    expect(partitions.value!.map(({ end, error }) => end ?? error!.message)).toEqual([
      1,
      1,
      expect.stringContaining("single-2 has no leader"),
    ]);

    const { lines, rows } = await page.records({ topics: ["single"] });
    expect(rows.map(({ value }) => value!.text).sort()).toEqual(["of 0", "of 1"]);
    expect(lines).toContainEqual(expect.objectContaining({ kind: "failure", topic: "single", partition: 2 }));

    expect(await page.post("api/downloads", { topics: ["single"], format: "csv" })).toMatchObject({
      message: expect.stringContaining("the file would lack records of single-2"),
    });
    expect((await fetch(`${web.url}/${prepared.path}`)).status).toBe(503);
    const others = await page.post("api/downloads", { topics: ["single"], partitions: [0, 1], format: "jsonl" });
    expect((await (await fetch(`${web.url}/${others.path}`)).text()).trim().split("\n")).toHaveLength(2);
  } finally {
    await web.close();
  }
});
