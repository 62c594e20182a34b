// npm run check -- compat client: runs the tests of this project's client against the newest Apache Kafka and an older one.
// `npm run test:system` runs the same tests against Blumfeld's broker.
import { type Check, judge } from "../runner/checks.ts";
import { fetchKafkaJars, kafkaVersion, olderKafkaVersion } from "../runner/kafka.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests } from "../runner/vitest.ts";

export const clientRun = "client";
/** The Kafka versions to test, by the names that BLUMFELD_SUBJECT has for them (testing/suites/client/subject.ts). */
const subjects = { kafka: kafkaVersion, "kafka-3.9": olderKafkaVersion } as const;
/** The tests that start the broker that BLUMFELD_SUBJECT names. */
const files = [
  ...["consumer-broker", "retry-broker", "run-cases", "share-broker", "streams-member"].map(
    (name) => `testing/suites/client/${name}.system.test.ts`,
  ),
  "testing/suites/client/transactions-broker.system.test.ts",
];
const deadlineMs = 600_000;

export async function runClient({
  say,
  verbose,
}: {
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const versions = Object.entries(subjects);
  for (const [, version] of versions) await fetchKafkaJars(version);
  // The versions are tested at the same time, because these tests mostly wait for their broker.
  const answers = versions.map(([subject, version]) => {
    say(`client: against Apache Kafka ${version}`);
    return against(subject, version, (text) => verbose && say(text));
  });
  const checks = (await Promise.all(answers)).flat();
  for (const { name, ok, why } of checks) if (!ok) say(`FAIL ${name}: ${why}`);
  return { client: clientRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

async function against(subject: string, version: string, print: (text: string) => void): Promise<Check[]> {
  const checks = await runTests({ files, env: { BLUMFELD_SUBJECT: subject }, deadlineMs, print });
  return checks.map((check) => ({ ...check, name: `${version} ${check.name}` }));
}
