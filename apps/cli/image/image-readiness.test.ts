import { VirtualTime } from "@blumfeld/host/simulated";
import { CliFailure } from "@blumfeld/terminal/failure";
import { processIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { awaitReadiness, type ReadinessParts } from "./image-readiness.ts";

/** Runs a check against servers that are ready from `readyMs` on. A cluster has one broker until then, and then two. */
async function cub(line: string, readyMs = 0, more: Partial<ReadinessParts> = {}) {
  const time = new VirtualTime();
  const startMs = time.monotonicMs();
  const events: unknown[] = [];
  const isReadyFor = (request: unknown): boolean => {
    events.push(request);
    return time.monotonicMs() - startMs >= readyMs;
  };
  const parts: ReadinessParts = {
    clock: time,
    timers: time,
    fetch: async (url) => new Response("a long page".repeat(50), { status: isReadyFor(String(url)) ? 200 : 503 }),
    withAdmin: (_, flags, work) =>
      work({ describeCluster: async () => ({ nodes: isReadyFor(flags) ? [1, 2] : [1] }) } as never),
    network: {
      async connect(address) {
        if (!isReadyFor(address)) throw new Error("refused");
        return { destroy: () => events.push("closed") } as never;
      },
    },
    ...more,
  };
  const [check = "", ...words] = line.split(" ");
  await time.until(awaitReadiness({ ...processIo, error: (text) => events.push(text) }, check, words, parts));
  return events;
}

test.each([
  ["zk-ready zookeeper:2181 9", [expect.stringContaining("no ZooKeeper is needed")]],
  ["sr-ready registry 8081 9", ["http://registry:8081/config"]],
  ["ksql-server-ready --secure ksql 8088 9", ["https://ksql:8088/info"]],
  ["wait db 5432 9", [{ host: "db", port: 5432, timeoutMs: 5_000 }, "closed"]],
  ["kafka-ready -b a:1 2 3", [{ bootstrap: "a:1", timeout: "3" }]],
  ["kafka-ready --bootstrap-servers a:1 2 0", [{ bootstrap: "a:1", timeout: "0.5" }]],
  ["kafka-ready -c file 2 9", [{ commandConfig: "file", timeout: "5" }]],
])("cub %s asks once if all is ready", async (line, events) => {
  expect(await cub(line)).toEqual(events);
});

test.each([
  ["kafka-ready -b a:1 2 1", "a:1 is not ready after 1 s: it has 1 of 2 brokers"],
  ["kafka-ready -c file 2 1", "the cluster is not ready"],
  ["connect-ready a 8083 1", "a:8083 is not ready after 1 s: http://a:8083/ answers with the status 503"],
  ["wait db 5432 1", "db:5432 is not ready after 1 s: refused"],
])("cub %s waits for one second and no longer", async (line, message) => {
  await cub(line, 1_000);
  await expect(cub(line, 1_001)).rejects.toThrow(message);
});

test("a mistake in the command ends the waiting at once", async () => {
  const failure = new CliFailure("the file cannot be read");
  await expect(cub("kafka-ready -c file 1 9", 0, { withAdmin: () => Promise.reject(failure) })).rejects.toBe(failure);
  await expect(cub("wait --unknown")).rejects.toMatchObject({
    exitCode: 2,
    nextStep: expect.stringContaining("ksql-server-ready, wait with HOST PORT SECONDS"),
  });
});
