// A real Prometheus scrapes the containers of compose.cluster.yaml. Each alert must fire after a real fault, and each
// query of each dashboard must return something. Only the times are shortened: scrapes come every 3 s, and alerts
// do not wait. deploy/prometheus/alerts.test.yaml tests the waiting.
import { once } from "node:events";
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { encodeSealed } from "@blumfeld/core/log";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { certificateEndingAt } from "../../../support/expiring-certificates.ts";
import { databasePassword, startPostgresql } from "../connect/databases.ts";
import { projectDir } from "../runner/cache.ts";
import { mustRun, run } from "../runner/process.ts";
import { addressOf, Container, gatewayAddress, removeContainers } from "./containers.ts";
import { mustOnMachine, onMachine, until, volumeWith } from "./machine/inside.ts";
import { composeServices, deployDir } from "./rendered.ts";

const read = (name: string): string => readFileSync(join(deployDir, "prometheus", name), "utf8");
const containers: Record<string, Container> = {};
let prometheusAddress: string;
const fired = new Set<string>();
const targets = volumeWith({ "machine.json": "[]" });
/** The page of --cores waits 5 s for a broker. */
const machineJob =
  "  - { job_name: machine, scrape_interval: 7s, scrape_timeout: 7s, file_sd_configs: [{ files: [/srv/machine.json] }] }\n";
const smallDisk = volumeWith();
const bucket = volumeWith();
const withBucket = {
  KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE: "true",
  KAFKA_RSM_CONFIG_DIR: "/srv",
  KAFKA_BLUMFELD_REPLICATION_BUCKET_BYTES_PER_SECOND_MIN: "0",
  KAFKA_REMOTE_LOG_MANAGER_TASK_INTERVAL_MS: "1000",
  KAFKA_RLMM_CONFIG_REMOTE_LOG_METADATA_TOPIC_NUM_PARTITIONS: "1",
  KAFKA_LOG_RETENTION_CHECK_INTERVAL_MS: "1000",
};
const shell = (script: string): Promise<string> =>
  containers.console!.shell(`export BLUM_BOOTSTRAP=kafka-1:19092; ${script}`);

/** A broker may rename a file meanwhile, which fails the command. */
const chmodBucket = (mode: string): Promise<void> =>
  until(async () => void (await mustRun("chmod", ["-R", mode, bucket])));

async function query(expression: string): Promise<{ metric: Record<string, string> }[]> {
  const response = await fetch(
    `http://${prometheusAddress}:9090/api/v1/query?${new URLSearchParams({ query: expression })}`,
  );
  expect(response.status, expression).toBe(200);
  return ((await response.json()) as { data: { result: { metric: Record<string, string> }[] } }).data.result;
}

/** Waits for the alert, and repeats `fault` meanwhile. `labels`: what it must be about. */
async function fires(name: string, labels = "", fault?: () => Promise<unknown>): Promise<void> {
  await until(async () => {
    await fault?.();
    expect(await query(`ALERTS{alertname="Blumfeld${name}", alertstate="firing", ${labels}}`), name).not.toEqual([]);
  });
  fired.add(`Blumfeld${name}`);
}

function post(host: string, path: string, body: unknown, type = "application/json"): Promise<Response> {
  const [name, port] = host.split(":");
  const request = { method: "POST", headers: { "content-type": type }, body: JSON.stringify(body) };
  return fetch(`http://${addressOf(name!)}:${port}${path}`, request);
}

async function mustPost(...args: Parameters<typeof post>): Promise<void> {
  const response = await post(...args);
  expect(response.ok, await response.text()).toBe(true);
}

const sink = (name: string, config: Record<string, string>): Promise<void> =>
  mustPost("connect:8083", "/connectors", {
    name,
    config: { "connector.class": "FileStreamSink", topics: "orders", file: "/tmp/out", ...config },
  });
const ksql = (text: string, streamsProperties = {}): Promise<void> =>
  mustPost("ksql:8088", "/ksql", { ksql: text, streamsProperties });
const sql = (name: string, format: string): Promise<string> =>
  shell(`BLUM_GATEWAY=http://sql:8084 blum sql --detach "SET 'pipeline.name'='${name}'; CREATE TABLE b (n INT) WITH ('connector'='blackhole');
    CREATE TABLE a (n INT) WITH ('connector'='kafka', 'topic'='orders', 'properties.bootstrap.servers'='kafka-1:19092',
      'scan.startup.mode'='earliest-offset', 'format'='json' ${format}); INSERT INTO b SELECT n FROM a"`);
const produce = (topic: string, value: unknown): Promise<Response> =>
  post("rest:8082", `/topics/${topic}`, { records: [{ value }] }, "application/vnd.kafka.json.v2+json");

/** Connects with MQTT 3.1.1, and publishes a message of 100 bytes with QoS 0. */
async function publish(): Promise<void> {
  const socket = connect(1883, addressOf("mqtt"));
  socket.write(Buffer.from("100c00044d5154540402003c0000", "hex"));
  await once(socket, "data");
  socket.end(Buffer.concat([Buffer.from("3067000161", "hex"), Buffer.alloc(100), Buffer.from("e000", "hex")]));
  await once(socket.resume(), "close");
}

/** Gives a folder a file system of its own, so that it does not matter how full the host's disk is. */
async function withOwnDisk(folder: string, size: string): Promise<string> {
  await mustOnMachine("mount", "-t", "tmpfs", "-o", `size=${size},uid=10001,mode=755`, "tmpfs", folder);
  return folder;
}

beforeAll(async () => {
  await withOwnDisk(smallDisk, "64m");
  const described = Object.entries(composeServices("compose.cluster.yaml"));
  for (const [name, { environment = {} }] of described.filter(([each]) => each.startsWith("kafka-"))) {
    const second: Record<string, string> = name === "kafka-3" ? { KAFKA_LOG_DIRS: "/var/lib/blumfeld/data,/mnt" } : {};
    const volumes = { "/var/lib/blumfeld": await withOwnDisk(volumeWith(), "4g"), "/mnt": smallDisk, "/srv": bucket };
    containers[name] = new Container({ name, environment: { ...environment, ...second, ...withBucket }, volumes });
  }
  for (const node of Object.values(containers)) await node.healthy(["curl", "-sSf", `${node.spec.name}:9400/health`]);
  const services = described.filter(([name]) => !name.startsWith("kafka-"));
  for (const [name, { environment = {} }] of services) containers[name] = new Container({ name, environment });
  for (const [name] of services) await containers[name]!.healthy();
  const settings = volumeWith({
    "prometheus.yml": read("prometheus.yml").replaceAll("15s", "3s") + machineJob,
    "alerts.yaml": read("alerts.yaml")
      .replaceAll(/^ +for: .*\n/gm, "")
      .replaceAll(/(nodejs_eventloop_.*)\[5m\]/g, "$1[7s]"),
  });
  const programs = volumeWith();
  copyFileSync(join(process.env.DEPLOY_PROMETHEUS!, "prometheus"), join(programs, "prometheus"));
  await new Container({
    name: "prometheus",
    entrypoint: ["/opt/prometheus", "--config.file=/mnt/prometheus.yml", "--storage.tsdb.path=/tmp/data"],
    volumes: { "/opt": programs, "/mnt": settings, "/srv": targets },
  }).healthy(["curl", "-sSf", "127.0.0.1:9090/-/ready"]);
  prometheusAddress = addressOf("prometheus");
  await until(async () => expect(await query("up == 1")).toHaveLength(described.length));
});
afterAll(removeContainers);

test("a sound cluster has no alert", async () => {
  // Whether the processes stall depends on what else this machine does.
  const alerts = 'ALERTS{alertname!~"BlumfeldEventLoop.*"}';
  await until(async () => expect(await query(alerts), await shell("blum cluster moves")).toEqual([]));
});

test("faults of connectors, jobs, queries and their records", async () => {
  await shell(
    `blum topic create tiny --set max.message.bytes=70; blum config alter topic mqtt-messages --set max.message.bytes=70`,
  );
  const json = { "value.converter.schemas.enable": "false" };
  await sink("strict", json);
  await sink("tolerant", { ...json, "errors.tolerance": "all", "errors.deadletterqueue.topic.name": "dead" });
  await sql("strict", "");
  await sql("tolerant", ", 'json.ignore-parse-errors'='true'");
  await ksql(
    "CREATE STREAM o (n INT) WITH (kafka_topic='orders', value_format='JSON'); CREATE STREAM tolerant AS SELECT * FROM o;",
  );
  await ksql("CREATE STREAM strict AS SELECT * FROM o;", { "ksql.fail.on.deserialization.error": "true" });
  const broken = (): Promise<string> => shell(`printf '{"n":1}\\n{broken\\n' | blum produce orders`);
  await fires("ConnectRecordsSkipped", 'connector="tolerant"', broken);
  await fires("ConnectTaskFailed", 'connector="strict"');
  await fires("SqlJobFailing", 'job_name="strict"');
  await fires("KsqlQueryFailed", 'query=~"CSAS_STRICT.*"', broken);
  await fires("RestRecordsRefused", "", () => produce("tiny", "x".repeat(200)));
  await fires("MqttMessagesLost", "", publish);
});

test("an open transaction that makes a slot keep its log", async () => {
  await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  const client = new pg.Client({
    host: "127.0.0.1",
    port: database.port,
    user: "postgres",
    password: databasePassword,
  });
  await client.connect();
  await client.query("CREATE TABLE notes (id int PRIMARY KEY)");
  // The database listens only on the loopback address, which a container cannot reach.
  const relay = createServer((socket) => pipeline(socket, connect(database.port, "127.0.0.1"), socket, () => {}));
  await once(relay.listen(0, gatewayAddress()).unref(), "listening");
  const config = {
    "connector.class": "PostgresCdc",
    "database.hostname": gatewayAddress(),
    "database.port": String((relay.address() as AddressInfo).port),
    "database.user": "postgres",
    "database.password": databasePassword,
    "database.dbname": "postgres",
    "topic.prefix": "held",
  };
  await mustPost("connect:8083", "/connectors", { name: "held", config });
  await until(async () => expect(await query("blumfeld_cdc_slot_kept_bytes")).not.toEqual([]));
  await client.query("BEGIN");
  // Each file of the log has 16 MiB.
  for (let id = 0; id < 66; id++) await client.query(`INSERT INTO notes VALUES (${id}); SELECT pg_switch_wal()`);
  await fires("CdcSlotKeepsLog", 'slot="debezium"');
  await client.end();
  await fetch(`http://${addressOf("connect")}:8083/connectors/held`, { method: "DELETE" });
});

test("a sink whose records were deleted before it read them", async () => {
  await shell("blum topic create gaps --partitions 1; seq 3 | blum produce gaps");
  await shell("blum consume gaps --group connect-gaps --from beginning --count 1");
  await shell("blum topic truncate gaps --before 2 --yes");
  await sink("gaps", { topics: "gaps", "value.converter": "org.apache.kafka.connect.storage.StringConverter" });
  await fires("DataNotice", 'connector="gaps", severity="critical"');
  await fires("OutputNotCurrent", 'connector="gaps"');
});

test("a backup that cannot write, and whose source deletes records meanwhile", async () => {
  await shell("blum topic create saved --partitions 1; seq 3 | blum produce saved");
  const place = volumeWith();
  const flags = ["--topics=saved", "--interval=1s", "--metrics=backup:9400", "--bootstrap=kafka-1:19092"];
  const backup = new Container({
    name: "backup",
    command: ["backup", "start", "/mnt/shop", ...flags],
    volumes: { "/mnt": place },
  });
  await backup.healthy(["blum", "backup", "verify", "/mnt/shop"]);
  const target = { targets: ["backup:9400"], labels: { blumfeld_service: "backup" } };
  writeFileSync(join(targets, "machine.json"), JSON.stringify([target]));
  await until(async () => expect(await query("blumfeld_copy_lag_seconds < 10")).toHaveLength(1));
  expect(await query('ALERTS{alertname=~"BlumfeldCopy.*"}')).toEqual([]);
  await mustRun("chmod", ["-R", "a-w", place]);
  await fires("CopyBehind", 'copy="backup"', () => produce("saved", 1));
  await shell("blum topic truncate saved --before end --yes");
  await mustRun("chmod", ["-R", "u+w", place]);
  await until(async () => expect(await query("blumfeld_copy_lag_seconds < 10")).toHaveLength(1));
  await fires("CopyNotice", 'copy="backup", severity="critical"');
  writeFileSync(join(targets, "machine.json"), "[]");
  expect(await backup.stop(), backup.log()).toBe(0);
});

test("a listener whose certificate expires in a week", async () => {
  const { certificate, privateKey } = await certificateEndingAt(Date.now() + 7 * 86_400_000);
  const volume = volumeWith({ "old.pem": privateKey + certificate });
  const flags = ["--secure", "--no-console", "--data=/mnt/data", "--set=ssl.keystore.location=/mnt/old.pem"];
  const command = ["start", ...flags, "--metrics=expiring:9400"];
  const machine = new Container({ name: "expiring", command, volumes: { "/mnt": volume } });
  await machine.healthy(["curl", "-sSf", "expiring:9400/health"]);
  const target = { targets: ["expiring:9400"], labels: { blumfeld_service: "broker" } };
  writeFileSync(join(targets, "machine.json"), JSON.stringify([target]));
  await fires("CertificateExpiring", 'subject="CN=Blumfeld broker"');
  writeFileSync(join(targets, "machine.json"), "[]");
  expect(await machine.stop(), machine.log()).toBe(0);
  await until(async () => expect(await query('ALERTS{job="machine"}')).toEqual([]));
});

test("a disk that returns wrong bytes, with and without a second replica", async () => {
  for (const [topic, replicas] of Object.entries({ mirrored: "1:2", lonely: "1" })) {
    await shell(`kafka-topics --bootstrap-server kafka-1:19092 --create --topic ${topic} --replica-assignment ${replicas}
      for word in first second; do echo $word | blum produce ${topic}; done`);
    // The broker's disk is mounted only inside the machine, so its container changes the byte.
    await containers["kafka-1"]!.shell(`cd /var/lib/blumfeld/data/${topic}-0
      position=$(grep -oba first 00000000000000000000.log | cut -d: -f1)
      printf F | dd of=00000000000000000000.log bs=1 seek=$position conv=notrunc status=none`);
  }
  await shell("! blum cluster scrub mirrored lonely");
  for (const name of ["ReplicaRepaired", "ReplicaDamaged", "RecordsLost"]) await fires(name, 'instance="kafka-1:9400"');
  await shell("blum topic delete mirrored; blum topic delete lonely");
});

test("a broker whose scrubber has been off for a month", async () => {
  const volume = volumeWith();
  const flags = ["--no-console", "--data=/mnt/data", "--set=blumfeld.log.scrub.bytes.per.second=0"];
  const command = ["start", ...flags, "--metrics=unscrubbed:9400"];
  const machine = new Container({ name: "unscrubbed", command, volumes: { "/mnt": volume } });
  await machine.healthy(["curl", "-sSf", "unscrubbed:9400/health"]);
  await machine.stop();
  const saved = { cursor: null, lastPassMs: Date.now() - 30 * 86_400_000, ended: [] };
  writeFileSync(join(volume, "data/scrub-checkpoint"), encodeSealed(saved));
  machine.start();
  const target = { targets: ["unscrubbed:9400"], labels: { blumfeld_service: "broker" } };
  writeFileSync(join(targets, "machine.json"), JSON.stringify([target]));
  await fires("ScrubOverdue");
  writeFileSync(join(targets, "machine.json"), "[]");
  expect(await machine.stop(), machine.log()).toBe(0);
  await until(async () => expect(await query('ALERTS{job="machine"}')).toEqual([]));
});

test("a group that is an hour behind", async () => {
  await shell("blum topic create old");
  const record = { value: { type: "JSON", data: 1 }, timestamp: new Date(Date.now() - 3_600_000).toISOString() };
  const { clusterId } = JSON.parse(await shell("blum cluster --json"));
  for (let count = 0; count < 2; count++)
    await mustPost("rest:8082", `/v3/clusters/${clusterId}/topics/old/records`, record);
  await shell("blum consume old --group late --from beginning --count 1");
  await fires("ConsumerGroupBehind", 'consumergroup="late"');
});

test("every query of every dashboard returns something", async () => {
  await shell(
    "blum quota set produce=100 --client slow; head -c 3000 /dev/zero | tr '\\0' x | blum kcat -P -b kafka-1:19092 -X client.id=slow -t old",
  );
  await shell("curl -sSf registry:8081/subjects catalog:8181/v1/namespaces");
  await containers.connect!.shell("echo one > /tmp/in");
  await mustPost("connect:8083", "/connectors", {
    name: "in",
    config: { "connector.class": "FileStreamSource", topic: "old", file: "/tmp/in" },
  });
  const folder = join(projectDir, "docs/grafana");
  const queries = readdirSync(folder).flatMap((file): string[] => {
    const { panels } = JSON.parse(readFileSync(join(folder, file), "utf8")) as {
      panels: { targets: { expr: string }[] }[];
    };
    return panels.flatMap(({ targets }) =>
      targets.map(({ expr }) => expr.replaceAll("$__rate_interval", "5m").replaceAll(/\$\w+/g, ".*")),
    );
  });
  await until(async () => {
    const empty = [];
    for (const each of queries) if ((await query(each)).length === 0) empty.push(each);
    expect(empty).toEqual([]);
  });
});

test("a machine with --cores: its page is valid, and alerts name the broker", async () => {
  const file = `process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\nlog.dirs=/mnt/data
    controller.quorum.voters=1@machine:9193\nlisteners=PLAINTEXT://machine:9092,CONTROLLER://machine:9193`;
  const volume = volumeWith({ file });
  const command = ["start", "--config=/mnt/file", "--cores=2", "--metrics=machine:9400"];
  const machine = new Container({ name: "machine", command, volumes: { "/mnt": volume } });
  await machine.healthy(["curl", "-sSf", "machine:9400/health"]);
  await machine.shell("blum topic create a --partitions 2 -b machine:9092; echo 1 | blum produce a -b machine:9092");
  const lint = async (host: string): Promise<string[]> => {
    const { code, output } = await run("sh", [
      "-c",
      'curl -sSf "$0":9400/metrics | promtool check metrics',
      addressOf(host),
    ]);
    // 3: the page is valid, but has names that break Prometheus's conventions, as Kafka's do.
    expect([0, 3], output).toContain(code);
    return output.split("\n");
  };
  expect(await lint("kafka-1")).toEqual(expect.arrayContaining(await lint("machine")));
  const target = { targets: ["machine:9400"], labels: { blumfeld_service: "broker" } };
  writeFileSync(join(targets, "machine.json"), JSON.stringify([target]));
  await until(async () => expect(await query('process_open_fds{job="machine"} / process_max_fds')).toHaveLength(2));
  expect(await query('ALERTS{job="machine", alertname!~"BlumfeldEventLoop.*"}')).toEqual([]);
  const pid = Number.parseInt(readFileSync(join(volume, "data-core-1/.lock"), "latin1"), 10);
  await machine.shell(`kill -STOP ${pid}`);
  await fires("BrokerDown", 'broker="1001"').finally(() => machine.shell(`kill -CONT ${pid}`));
  writeFileSync(join(targets, "machine.json"), "[]");
  expect(await machine.stop(), machine.log()).toBe(0);
});

test("a balancer that has to give moves up, and cannot use a broker", async () => {
  expect(await shell("blum cluster moves")).toContain("mode advise");
  await shell(`blum balancer set throttle.bytes.max=100000 interval.ms=1000 load.window.ms=1
    kafka-topics --bootstrap-server kafka-1:19092 --create --topic lopsided --replica-assignment 1,1,1
    for n in 0 1 2; do head -c 3000000 /dev/urandom | base64 -w 10000 | blum produce lopsided --partition $n; done
    blum balancer set mode=full`);
  await until(async () =>
    expect(JSON.parse(await shell("blum cluster moves --json")).moves).toContainEqual(
      expect.objectContaining({ topic: "lopsided" }),
    ),
  );
  await shell("blum topic delete lopsided; blum balancer set mode=advise; blum balancer unset load.window.ms");
  await fires("BalancerMovesFailing");
  await shell("blum config alter broker 2 --set 'cordoned.log.dirs=*'");
  await fires("BalancerObstructed");
  await shell("blum cluster drain 2 --cancel; blum balancer unset interval.ms");
});

test("a bucket that takes no objects", async () => {
  await shell("blum topic create shipped --set blumfeld.replication.via=bucket");
  await chmodBucket("a-w");
  await fires("BucketFailing", "", () => produce("shipped", 1));
  await shell(`blum topic create cold --partitions 1 --set remote.storage.enable=true --set segment.bytes=1048576 --set local.retention.bytes=0
    head -c 3000000 /dev/urandom | base64 -w 10000 | blum produce cold`);
  await fires("TieringFailing");
  await chmodBucket("u+w");
});

test("a bucket that loses objects, and is handed over to another cluster", async () => {
  // The leader uploads a segment again as long as it has it.
  await fires("TieredSegmentsMissing", "", async () => {
    await run("find", [bucket, "-name", "*.log", "-delete"]);
    await shell("blum tier skip");
  });
  const handOver = `for folder in "$0"/owners/*/*/; do echo '{"term":"other"}' > "$folder/handover.json"; done`;
  await mustRun("sh", ["-c", handOver, bucket]);
  await fires("BucketReadOnly", "", () => shell("blum tier take-over"));
  await shell("blum tier take-over --yes; blum topic delete cold");
});

test("faults of processes", async () => {
  const { mqtt, rest } = containers as Record<"mqtt" | "rest", Container>;
  await fires("EventLoopBlocked", 'blumfeld_service="rest"', () =>
    rest.shell("pkill -STOP -P 1; sleep 2; pkill -CONT -P 1"),
  );
  await fires("EventLoopBusy", 'instance="kafka-1:9400"', () =>
    shell("curl -sSf --parallel --parallel-max 8 'kafka-1:9400/metrics?[1-500]' > /dev/null"),
  );
  await fires("Restarting", 'blumfeld_service="mqtt"', async () => {
    await mqtt.kill();
    mqtt.start();
    await mqtt.healthy();
    const scraped = `timestamp(process_start_time_seconds{blumfeld_service="mqtt"}) > ${Date.now() / 1000}`;
    await until(async () => expect(await query(scraped)).not.toEqual([]));
  });
  await mqtt.kill();
  await fires("Down", 'blumfeld_service="mqtt"');

  const { environment } = containers.registry!.spec;
  await containers.registry!.stop();
  const registry = new Container({
    name: "registry",
    entrypoint: ["prlimit", "--nofile=400", "blum", "container", "run"],
    environment: {
      ...environment,
      SCHEMA_REGISTRY_LEADER_ELIGIBILITY: "false",
      SCHEMA_REGISTRY_KAFKASTORE_TIMEOUT_MS: "1000",
    },
  });
  await fires("ServiceUnhealthy", 'blumfeld_service="registry"');
  await fires("ServiceErrors", 'blumfeld_service="registry"', () =>
    post("registry:8081", "/subjects/a/versions", { schema: '"int"' }),
  );
  const sockets: ReturnType<typeof connect>[] = [];
  await fires("OpenFilesNearLimit", 'blumfeld_service="registry"', async () => {
    const missing = 380 - Number(await registry.shell("ls /proc/1/fd | wc -l"));
    const address = addressOf("registry");
    // The service closes a connection without requests after a while.
    for (let count = 0; count < missing; count++) sockets.push(connect(8081, address).on("error", () => {}));
    await Promise.all(sockets.map((socket) => socket.connecting && once(socket, "connect")));
  });
  for (const socket of sockets) socket.destroy();
});

test("an election that loses records", async () => {
  const [second, third] = ["kafka-2", "kafka-3"].map((name) => containers[name]!);
  const healthy = (name: string) => containers[name]!.healthy(["curl", "-sSf", `${name}:9400/health`]);
  await shell(`blum kafka-topics --bootstrap-server kafka-1:19092 --create --topic pair --replica-assignment 2:3 \\
    --config min.insync.replicas=1`);
  await third!.stop();
  await shell("echo lost | blum produce pair");
  await second!.stop();
  third!.start();
  await healthy("kafka-3");
  await until(async () => expect(await shell("blum cluster elect pair --unclean")).toContain("broker 3 leads pair-0"));
  await until(() => shell("echo new | blum produce pair"));
  await fires("UncleanElection");
  second!.start();
  await healthy("kafka-2");
  await fires("CommittedRecordsTruncated");
});

test("faults of disks and brokers", async () => {
  await shell(`blum topic create all-three --replication-factor 3 --set min.insync.replicas=3
    blum topic create keyed --partitions 1 --replication-factor 3 --set cleanup.policy=compact --set segment.ms=1
    for n in 1 2; do echo $n | blum produce keyed --key one; done
    blum topic create rolling --partitions 4 --set segment.ms=1
    blum topic create single --partitions 6 --replication-factor 1`);
  const filler = join(smallDisk, "filler");
  expect((await onMachine("dd", "if=/dev/zero", `of=${filler}`, "bs=1M", "count=64")).output).toContain(
    "No space left",
  );
  for (const name of ["DiskAlmostFull", "DiskFull"]) await fires(name, 'logDirectory="/mnt"');
  await mustOnMachine("rm", filler);
  await until(async () => expect(await query("blumfeld_log_directory_full == 1")).toEqual([]));
  // The next segment of a log cannot be created.
  await mustOnMachine("chmod", "-R", "a-w", smallDisk);
  await fires("LogDirectoryOffline", 'logDirectory="/mnt"', () =>
    Promise.all([0, 1, 2, 3].map((partition) => shell(`echo one | blum produce rolling --partition ${partition}`))),
  );
  await containers["kafka-3"]!.kill();
  for (const name of ["PartitionsUnderReplicated", "PartitionsUnderMinIsr", "PartitionsOffline"]) await fires(name);
  await fires("CompactionPaused");
  await containers["kafka-2"]!.kill();
  await fires("NoActiveController");
});

test("each alert has fired", () => {
  expect([...fired].sort()).toEqual(
    Array.from(read("alerts.yaml").matchAll(/alert: (\w+)/g), ([, name]) => name).sort(),
  );
});
