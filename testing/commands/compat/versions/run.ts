// npm run check -- compat versions: runs this project's client on clusters of each release from 2.1 on. By default,
// these are Blumfeld's broker behind a proxy that offers only the release's API versions. With --against kafka they are
// real brokers of some releases.
import { type Check, judge } from "../runner/checks.ts";
import { kafkaVersion, olderKafkaVersion, startKafka } from "../runner/kafka.ts";
import type { ClientReport } from "../runner/report.ts";
import { checkCluster } from "./checks.ts";
import { startOlderCluster } from "./older-cluster.ts";
import { recordApiVersions } from "./record.ts";
import { type Release, releaseNameOf, releases } from "./releases.ts";
import { startZooKeeperKafka, zooKeeperReleases } from "./zookeeper-kafka.ts";

export const versionsRun = "versions";
const realVersions = [...Object.keys(zooKeeperReleases), olderKafkaVersion, kafkaVersion];

export async function runVersions(options: {
  readonly isAgainstKafka: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const { isAgainstKafka, say } = options;
  const startedMs = performance.now();
  if (process.env.COMPAT_RECORD === "1") await recordApiVersions(say);
  const checks: Check[] = [];
  const add = (release: string, found: readonly Check[]): void => {
    const failed = found.filter(({ ok }) => !ok);
    say(`versions: Kafka ${release}: ${found.length - failed.length} ok, ${failed.length} failed`);
    for (const check of failed) say(`FAIL ${check.name}: ${check.why}`);
    checks.push(...found);
  };
  if (isAgainstKafka) for (const version of realVersions) add(version, await checkReal(version));
  else for (const release of releases) add(release.name, await checkPlayed(release));
  return { client: versionsRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

export async function checkPlayed(release: Release): Promise<Check[]> {
  const cluster = await startOlderCluster(release);
  try {
    const checks = await checkCluster(cluster.bootstrap, release.name);
    const why = cluster.refused.join(", ");
    return [...checks, { name: `${release.name} asks for nothing that the release lacks`, ok: why === "", why }];
  } finally {
    await cluster.close();
  }
}

async function checkReal(version: string): Promise<Check[]> {
  const broker = version in zooKeeperReleases ? await startZooKeeperKafka(version) : await startKafka({ version });
  try {
    return await checkCluster(broker.bootstrap, releaseNameOf(version));
  } finally {
    await broker.stop();
  }
}
