// The tests that franz-go's authors run against a cluster, from its module, with the bucket as the default of all topics.
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BenchCluster } from "../../bench/cluster-nodes.ts";
import { cacheDir, compatDir } from "../runner/cache.ts";
import { run } from "../runner/process.ts";
import { bucketByDefault, startSlowBucket } from "./slow-bucket.ts";

/**
 * This test polls until it has records of two topics, and also counts `__consumer_offsets`. So it sometimes stops before
 * its own second topic has arrived, and it fails in that way on a cluster of Apache Kafka too.
 */
const racyTest = "Test848RegexBrokerResolves";
const racyPollSeconds = 30;

/** Whether a run of that test failed only because it stopped polling, and not because it waited in vain. */
function hasStoppedEarly(output: string): boolean {
  const seconds = Number(/--- FAIL: \S+ \(([\d.]+)s\)/.exec(output)?.[1]);
  const errors = (output.match(/(?<=_test\.go:\d+: ).*/g) ?? []).filter((line) => !line.startsWith("FAILED TESTING"));
  return seconds < racyPollSeconds && errors.length === 1 && errors[0]!.startsWith("did not consume from");
}

test("franz-go's own suite passes", { timeout: 1_700_000 }, async () => {
  await using bucket = await startSlowBucket();
  // The suite's producers have as little as 5 KB in flight, so with a cloud's latency it would take hours.
  bucket.latencyMs = { PUT: 10, GET: 5 };
  const cluster = await BenchCluster.start("blumfeld", undefined, {
    hasRacks: true,
    properties: { ...bucket.properties, ...bucketByDefault, "blumfeld.replication.bucket.window.ms": 5 },
  });
  onTestFinished(() => cluster.stop());
  const env = {
    GOMODCACHE: join(cacheDir, "go-modules"),
    GOCACHE: join(cacheDir, "go-build"),
    GOFLAGS: "-modcacherw",
    KGO_SEEDS: cluster.bootstrapServers,
    KGO_TEST_RF: "3",
    KGO_TEST_RECORDS: "50000",
  };
  const goTest = (...flags: string[]) =>
    run("go", ["test", "-v", "-vet=off", "-timeout=25m", ...flags, "github.com/twmb/franz-go/pkg/kgo"], {
      cwd: join(compatDir, "franz-go"),
      env,
      deadlineMs: 1_600_000,
    });
  const { code, output } = await goTest("-count=1", "-parallel=6", `-skip=^${racyTest}$`);
  process.stdout.write(
    `${output.match(/--- PASS/g)?.length} tests passed, with ${bucket.counts.GET} reads of the bucket\n`,
  );
  const failed = output.match(/(?<=--- FAIL: )\S+/g) ?? [];
  const theirs = output.split(/^=== \w+ +/m).filter((part) => failed.some((name) => part.startsWith(`${name}\n`)));
  expect(code, `${failed.join(", ")}\n${(theirs.join("") || output).slice(-8000)}`).toBe(0);
  expect(bucket.counts.GET).toBeGreaterThan(100);

  const repeated = await goTest("-count=12", `-run=^${racyTest}$`);
  const runs = repeated.output.split(/^=== RUN /m).slice(1);
  const failedRuns = runs.filter((each) => !each.includes("--- PASS"));
  expect(failedRuns.filter((each) => !hasStoppedEarly(each))).toEqual([]);
  expect(failedRuns.length, `${racyTest} has never passed\n${repeated.output}`).toBeLessThan(runs.length);
});
