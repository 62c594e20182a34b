// The notices of a connector, a SQL job and a ksqlDB query, and the marks of how far each has read. A notice must stay,
// a dismissed one must not return, and records that are lost during the upgrade must raise a new one.
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Notice } from "@blumfeld/service/notices";
import { differencesOf } from "../differences.ts";
import { loseRecord, noticeLine } from "../platform/gaps.ts";
import type { Site, Stored } from "../platform/site.ts";
import { runKsql } from "../services/ksql.ts";

const topics = ["standing", "dismissed", "later"];
const services = ["connect", "sql", "ksql"] as const;

type ListedNotice = Notice & { readonly of: string; readonly name: string };

const start = (site: Site) => Promise.all(services.map((name) => site.startService(name)));

const addressesOf = (site: Site): string[] => [
  `--worker=${site.urlOf("connect")}`,
  `--gateway=${site.urlOf("sql")}`,
  `--ksql=${site.urlOf("ksql")}`,
];

const list = (site: Site) => site.blumJson<ListedNotice[]>("notice", "list", ...addressesOf(site));

async function read(site: Site): Promise<string[]> {
  const notices = (await list(site)).filter(({ subject }) => subject !== "gap:later-0");
  return notices.map((notice) => `${notice.of} ${notice.name} ${noticeLine(notice)}`);
}

const untilNoticed = (site: Site, topic: string): Promise<ListedNotice[]> =>
  site.until(`each service has noticed the gap in ${topic}`, async () => {
    const notices = (await list(site)).filter(({ subject }) => subject === `gap:${topic}-0`);
    return notices.length === services.length && notices;
  });

async function dismiss(site: Site, topic: string): Promise<void> {
  for (const { name, subject } of await untilNoticed(site, topic))
    await site.blum("notice", "dismiss", name, subject, ...addressesOf(site));
}

async function createReaders(site: Site): Promise<void> {
  await site.call("connect", "PUT", "/connectors/notes/config", {
    "connector.class": "FileStreamSink",
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    topics: topics.join(),
    file: "notes.txt",
  });
  const script = `SET 'execution.checkpointing.interval' = '200 ms';
    CREATE TABLE notes (note STRING) WITH ('connector' = 'kafka', 'topic' = '${topics.join(";")}', 'format' = 'json',
      'properties.bootstrap.servers' = '${site.nodes.bootstrapServers}', 'properties.group.id' = 'job',
      'scan.startup.mode' = 'earliest-offset');
    CREATE TABLE nowhere (note STRING) WITH ('connector' = 'blackhole');
    INSERT INTO nowhere SELECT * FROM notes`;
  await site.blum("sql", "--detach", "--gateway", site.urlOf("sql"), script);
  for (const topic of topics) {
    await runKsql(site, `CREATE STREAM ${topic} (note STRING) WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON')`);
    await runKsql(site, `CREATE STREAM ${topic}_copy AS SELECT * FROM ${topic}`);
  }
}

async function untilCommitted(site: Site): Promise<void> {
  const ends = await site.admin.listOffsets(topics.map((topic) => ({ topic, partition: 0, spec: "latest" })));
  await site.until("each service has committed all records", async () => {
    const groups = await site.admin.listGroups();
    const offsets = (await Promise.all(groups.map(({ groupId }) => site.admin.listGroupOffsets(groupId)))).flat();
    return ends.every(
      (end) =>
        offsets.filter(({ offset, topic }) => topic === end.topic && offset === end.offset).length === services.length,
    );
  });
}

export const storedNotices: Stored = {
  name: "notices",
  async fill(site) {
    await Promise.all([start(site), site.createTopics(topics)]);
    await site.producer.send(topics.map((topic) => ({ topic, value: '{"note":"first"}' })));
    await createReaders(site);
    await untilCommitted(site);
    await site.stop("cleanly");
    await site.startBroker(site.build);
    for (const topic of ["standing", "dismissed"]) await loseRecord(site, topic);
    await start(site);
    await untilCommitted(site);
    await untilNoticed(site, "standing");
    await dismiss(site, "dismissed");
    return read(site);
  },
  async resume(site, before) {
    await loseRecord(site, "later");
    await start(site);
    const wrong = differencesOf(before, await read(site));
    if (wrong.length > 0) return wrong;
    await untilCommitted(site);
    await untilNoticed(site, "later");
    await dismiss(site, "standing");
    return differencesOf([], await read(site));
  },
  async damage(site) {
    await site.erase("connect-status", /^blumfeld-.*gap:standing/);
    await site.erase("_confluent-ksql-default__blumfeld_notices", /gap:standing/);
    rmSync(join(site.root, "jobs"), { recursive: true });
    return ["connector", "job", "query"].map((kind) => new RegExp(`before: ${kind} \\S+ notice gap:standing-0`));
  },
};
