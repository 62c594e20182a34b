// npm run check -- compat kafka-opens-ours: Blumfeld's and Apache Kafka's brokers use one data directory in turn. Each
// broker fills and compacts the directory and commits offsets. The first two brokers are then killed while they write,
// and the later ones are shut down normally. The next broker must always show the same data. After that, Blumfeld opens
// the directories that Apache Kafka left (testing/golden/protocol/data-dirs), and what it shows is compared with what
// Kafka's clients saw.
import { cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatStorage } from "@blumfeld/core/controller";
import { FileDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { dataDirs } from "../../../golden/index.ts";
import { openArchive } from "../../../suites/data-dirs/archive.ts";
import { type Expected, readExpected } from "../../../suites/data-dirs/expected.ts";
import { observePartition } from "../../../suites/data-dirs/observe.ts";
import { poll } from "../../../support/waiting.ts";
import { WireConnection } from "../../../support/wire/index.ts";
import { Checklist } from "../members/cluster.ts";
import { startByCommand } from "../runner/broker.ts";
import { judge } from "../runner/checks.ts";
import { clusterId, kafkaVersion, metadataVersionOfKafka, type RunningBroker, startKafka } from "../runner/kafka.ts";
import type { ClientReport } from "../runner/report.ts";
import { Filler, loaded } from "./fill.ts";
import { differences, type Picture, takePicture } from "./picture.ts";

export const dataDirsRun = "kafka-opens-ours";

type Make = "ours" | "kafka";

/** The brokers that use the directory one after another, and whether each is killed or stopped at the end. */
const hands: readonly { readonly make: Make; readonly end: "killed" | "stopped" }[] = [
  { make: "ours", end: "killed" },
  { make: "kafka", end: "killed" },
  { make: "ours", end: "stopped" },
  { make: "kafka", end: "stopped" },
  { make: "ours", end: "stopped" },
];

const properties = {
  "log.retention.ms": -1,
  "log.cleaner.backoff.ms": 200,
  "log.initial.task.delay.ms": 200,
  "log.segment.delete.delay.ms": 500,
  "log.flush.offset.checkpoint.interval.ms": 300,
  "log.flush.start.offset.checkpoint.interval.ms": 300,
  "transaction.state.log.num.partitions": 1,
  "offsets.topic.num.partitions": 1,
};
/**
 * Apache Kafka answers requests before it has been unfenced, has loaded its partitions and has its coordinators ready, so checks are repeated for this long.
 */
const settleMsMax = 20_000;
const logTailBytesMax = 2_000;

type Options = {
  kafkaVersion?: string | undefined;
  command: string;
  keep: boolean;
  verbose: boolean;
  say: (line: string) => void;
};
type Start = (make: Make, dataDir: string, more: Readonly<Record<string, string | number>>) => Promise<RunningBroker>;

export async function runDataDirs(options: Options): Promise<ClientReport> {
  const { command, keep, say, kafkaVersion: version = kafkaVersion } = options;
  const startedMs = performance.now();
  const list = new Checklist(dataDirsRun);
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-compat-data-dirs-"));
  const start: Start = (make, dataDir, more) => {
    const parts = { dataDir, properties: { ...properties, ...more } };
    // An earlier release opens only what was formatted for it, as by `blum storage format --release-version`.
    if (make === "ours" && version !== kafkaVersion && !existsSync(join(dataDir, "meta.properties")))
      formatStorage({
        disk: new FileDisk(),
        random: systemRandom,
        nowMs: Date.now(),
        nodeId: 1,
        clusterId,
        logDirectories: [dataDir],
        metadataDirectory: String(more["metadata.log.dir"] ?? dataDir),
        standalone: null,
        metadataVersion: metadataVersionOfKafka(version),
      });
    if (make === "ours") return startByCommand(command, parts);
    return startKafka({ version, ...parts, jvmArguments: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"] });
  };
  try {
    for (const make of ["ours", "kafka"] as const)
      list.note(
        `the other is turned away by ${make}`,
        await turnedAway(start, make, join(directory, `held-by-${make}`)),
      );
    await passOn(start, join(directory, "data"), list, say);
    for (const name of dataDirs) {
      await openKafkas(start, "ours", name, list);
      // An earlier release of Kafka cannot open what 4.4 has formatted.
      if (version === kafkaVersion || !name.endsWith("-4-4")) await openKafkas(start, "kafka", name, list);
    }
  } catch (error) {
    list.note("run", (error instanceof Error ? error.message : String(error)).replaceAll("\n", " ").slice(0, 1000));
  } finally {
    if (keep) say(`kept ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
  for (const check of list.checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
  const seconds = (performance.now() - startedMs) / 1000;
  return { client: dataDirsRun, outcomes: judge(list.checks, []), seconds };
}

/**
 * Starts a broker of the kind `holder` in the directory, and then one of the other kind, which must refuse to start because of the lock. Returns an empty
 * string if the second broker refused, otherwise what happened instead.
 *
 * A combined node of Apache Kafka runs its controller before it takes the lock of the log directory. If the metadata log is in that directory, both brokers
 * write to it, and Kafka may fail on that first. So each broker has a metadata directory of its own here.
 */
async function turnedAway(start: Start, holder: Make, dataDir: string): Promise<string> {
  const broker = await start(holder, dataDir, { "metadata.log.dir": `${dataDir}-metadata` });
  try {
    const metadataDir = `${dataDir}-other-metadata`;
    cpSync(`${dataDir}-metadata/meta.properties`, join(metadataDir, "meta.properties"));
    const other = holder === "ours" ? "kafka" : "ours";
    const second = await start(other, dataDir, { "metadata.log.dir": metadataDir }).catch(String);
    if (typeof second === "string") return second.includes(".lock") ? "" : second.slice(0, logTailBytesMax);
    await second.stop(0);
    return "both run";
  } finally {
    await broker.stop();
  }
}

async function passOn(start: Start, dataDir: string, list: Checklist, say: Options["say"]): Promise<void> {
  const filler = new Filler();
  let before: { readonly picture: Picture; readonly by: string } | null = null;
  for (const [at, { end, make }] of hands.entries()) {
    const name = `${at + 1}. ${make}`;
    const broker = await start(make, dataDir, {});
    try {
      const { bootstrap } = broker;
      // A broker already answers requests while it is still fenced and cannot get partitions, so creating topics is retried.
      if (before === null) list.note("topics", await untilEmpty(() => filler.createTopics(bootstrap)));
      else {
        const { by, picture } = before;
        const wrong = await untilEmpty(async () => differences(picture, await takePicture(bootstrap, loaded)));
        list.note(`${name} shows what ${by} had`, wrong);
        list.note(`${name} has all that ${by} acknowledged`, await filler.missing(bootstrap));
      }
      if (at === hands.length - 1) return;
      await filler.fill(bootstrap, dataDir);
      before = { picture: await takePicture(bootstrap, loaded), by: `${name}, ${end},` };
      await filler.loadUntil(bootstrap, async () => {
        if (end === "killed") process.kill(broker.pid, "SIGKILL");
        const { code, killed } = await broker.halt();
        if (end === "stopped")
          list.note(`${name} stops`, killed || ![0, 143].includes(code) ? `exit code ${code}` : "");
      });
      say(`${dataDirsRun}: ${name} ${end}, ${filler.acknowledgedCount} records acknowledged under load so far`);
    } catch (error) {
      say(`${name}:\n${broker.log().slice(-logTailBytesMax)}`);
      throw error;
    } finally {
      await broker.stop(at === hands.length - 1 ? undefined : 0);
    }
  }
}

/** Repeats the check until it returns an empty string or the time is over. Returns its last result. */
async function untilEmpty(wrongNow: () => Promise<string>): Promise<string> {
  const look = (): Promise<string> => wrongNow().catch(String);
  return poll(look, (wrong) => wrong === "", { timeout: settleMsMax, interval: 500 });
}

/**
 * Opens a directory that Apache Kafka left, and compares its records with those that clients saw before. `make` says which broker opens it. Apache Kafka has to
 * pass too, which shows that the comparison is correct.
 *
 * Producers and transactions are not compared here, because those in the directory have expired. testing/suites/data-dirs compares them, with the clock set
 * back.
 */
async function openKafkas(start: Start, make: Make, name: string, list: Checklist): Promise<void> {
  const archive = openArchive(name);
  // This program starts every broker with `controller.quorum.voters`, unless the setting is emptied here. Some of the archived directories come from a broker
  // without this setting, because their metadata log names the voters. For these directories the setting must be empty, and
  // `controller.quorum.bootstrap.servers` must have some address.
  const { "controller.quorum.voters": voters, ...own } = archive.properties;
  const unnamed: Record<string, string> =
    voters === undefined
      ? { "controller.quorum.voters": "", "controller.quorum.bootstrap.servers": "127.0.0.1:9093" }
      : {};
  const broker = await start(make, archive.dataDirectory, { ...own, ...unnamed });
  try {
    const wrong = await untilEmpty(() => unlike(broker.bootstrap, readExpected(name)));
    list.note(`${make} opens ${name}`, wrong);
  } finally {
    await broker.stop();
    archive.remove();
  }
}

/** Reads all partitions and describes the first one that differs from what clients saw before. Returns an empty string if none differs. */
async function unlike(bootstrap: string, expected: Expected): Promise<string> {
  const connection = await WireConnection.open(Number(bootstrap.split(":")[1]));
  try {
    for (const [topic, one] of Object.entries(expected.topics).filter(([, { internal }]) => !internal))
      for (const partition of one.partitions) {
        const { logStartOffset, records } = await observePartition(connection, topic, one, partition);
        const before = { logStartOffset: partition.logStartOffset, records: partition.records };
        const wrong = differences(before, { logStartOffset, records });
        if (wrong !== "") return `${topic}-${partition.partition}: ${wrong}`;
      }
    return "";
  } finally {
    connection.destroy();
  }
}
