// Plans for topics: create, delete, add partitions, delete records.
import type { Admin, TopicDescription } from "@blumfeld/client";
import { addPartitions, growthWarnings } from "@blumfeld/operations/partitions/growth";
import type { Loss, TopicIdentity } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { anotherTopic } from "../records/scope.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import {
  countText,
  info,
  loss,
  outcomes,
  type Planned,
  type Planner,
  refusal,
  regretMs,
  sheet,
  warning,
} from "./planned.ts";
import { type Seen, usersHit } from "./users-hit.ts";

/** A topic that was written to within this time is probably still needed. To delete it, the user has to type its name. */
const missedMs = 30 * 86_400_000;
const options = { timeoutMs: 15_000 };

const fields: Readonly<Record<string, string>> = {
  INVALID_PARTITIONS: "partitions",
  INVALID_REPLICATION_FACTOR: "replicas",
  TOPIC_ALREADY_EXISTS: "name",
  INVALID_TOPIC_EXCEPTION: "name",
  INVALID_CONFIG: "settings",
};

export const planCreate: Planner<"topic.create"> = async ({ view }, { topics }) => {
  if (!Array.isArray(topics) || topics.length === 0) throw badRequest("no topic is named");
  const { admin } = view;
  const wanted = topics.map(({ name, partitions, replicas, settings }) => ({
    name,
    partitions,
    replicationFactor: replicas,
    configs: settings,
  }));
  const checked = await admin.createTopics(wanted, { ...options, validateOnly: true });
  const names = topics.map(({ name }) => name);
  return {
    sheet: sheet(`Create ${names.join(", ")}`, {
      effects: checked.flatMap(({ error, name, partitions, replicationFactor }) =>
        error === null && partitions > 0
          ? [
              info(
                `${name} gets ${countText(partitions, "partition")} with ${countText(replicationFactor, "replica")} each.`,
              ),
            ]
          : [],
      ),
      commands: topics.map(({ name, partitions, replicas, settings = {} }) =>
        blum(
          "topic",
          "create",
          name,
          ...(partitions === undefined ? [] : ["--partitions", partitions]),
          ...(replicas === undefined ? [] : ["--replication-factor", replicas]),
          ...Object.entries(settings).flatMap(([key, value]) => ["--set", `${key}=${value}`]),
        ),
      ),
      undo: blum("topic", "delete", ...names),
      refused: checked.flatMap(({ error }) => (error === null ? [] : [refusal(error, fields[error.code] ?? null)])),
    }),
    async *apply() {
      const created = await admin.createTopics(wanted, options);
      view.topics.described.outdate();
      yield* outcomes(
        created.map(({ error, name }) => ({ about: name, error })),
        `Created ${names.join(", ")}.`,
      );
    },
  };
};

/** Describes the topics by their names. Throws if one of them was deleted and created again since the page has shown it. */
async function identified(admin: Admin, topics: readonly TopicIdentity[]): Promise<TopicDescription[]> {
  if (!Array.isArray(topics) || topics.length === 0) throw badRequest("no topic is named");
  const described = await admin.describeTopics(
    topics.map(({ name }) => name),
    options,
  );
  for (const [at, topic] of described.entries()) {
    if (topic.error !== null) throw topic.error;
    if (topics[at]!.id !== topic.id) throw anotherTopic(topic.name);
  }
  return described;
}

/** What is lost with the records of these topics: how many offsets and bytes, and from when to when. */
async function lossOf(view: ClusterView, topics: readonly TopicDescription[]): Promise<Loss> {
  const places = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition }) => ({ topic, partition })),
  );
  const look = (spec: "earliest" | "latest" | "max-timestamp" | { readonly timestamp: number }) =>
    view.admin.findOffsets(
      places.map((place) => ({ ...place, spec })),
      { timeoutMs: 5_000 },
    );
  const [firsts, ends, oldest, newest, disks] = await Promise.all([
    look("earliest"),
    look("latest"),
    look({ timestamp: 0 }),
    look("max-timestamp"),
    view.disks.part(60_000),
  ]);
  const times = (found: typeof oldest): number[] =>
    found.flatMap(({ timestamp }) => (timestamp >= 0 ? [timestamp] : []));
  const least = times(oldest).reduce<number | null>((min, time) => (min === null ? time : Math.min(min, time)), null);
  const most = times(newest).reduce<number | null>((max, time) => (max === null ? time : Math.max(max, time)), null);
  const offsets = ends.reduce((sum, { offset }, at) => sum + Math.max(0, offset - Math.max(0, firsts[at]!.offset)), 0);
  return {
    // A partition without a leader would count as empty.
    offsets: ends.some(({ error }) => error !== null) ? null : offsets,
    bytes: disks.value === null ? null : topics.reduce((sum, { name }) => sum + (disks.value!.bytesOf(name) ?? 0), 0),
    fromMs: least,
    toMs: most,
  };
}

/** What remains when the topics are deleted, although it belongs to them by name: ACL entries and schemas. */
async function leftOf({ neighbours, view }: Seen, names: readonly string[]): Promise<string[]> {
  const acls = await view.admin.describeAcls({ resourceType: "topic" }, { timeoutMs: 5_000 }).catch(() => []);
  const rights = acls.filter(
    ({ patternType, resourceName }) => patternType === "literal" && names.includes(resourceName),
  ).length;
  const subjects = await neighbours.registry?.subjects().catch(() => []);
  const schemas = (subjects ?? []).filter((subject) =>
    names.some((name) => subject === `${name}-key` || subject === `${name}-value`),
  );
  return [...(rights === 0 ? [] : [countText(rights, "permission")]), ...schemas.map((subject) => `schema ${subject}`)];
}

/** `blum topic delete` shows this plan's sheet too. */
export const planDelete = async (
  asked: Seen,
  { topics }: { readonly topics: readonly TopicIdentity[] },
): Promise<Planned> => {
  const { view } = asked;
  const { admin, clock } = view.parts;
  const described = await identified(admin, topics);
  const names = described.map(({ name }) => name);
  const [lost, users, stays] = await Promise.all([
    lossOf(view, described),
    usersHit(asked, names),
    leftOf(asked, names),
  ]);
  const { effects, hit } = users;
  const mayBeRecent = lost.offsets === null || (lost.toMs !== null && clock.wallMs() - lost.toMs < missedMs);
  const isMissed = hit.length + effects.length > 0 || mayBeRecent;
  const [broker] = (await view.cluster.part(60_000)).value?.nodes ?? [];
  const creating =
    broker === undefined
      ? []
      : await admin
          .describeConfigs([{ type: "broker", name: String(broker.nodeId) }], {
            keys: ["auto.create.topics.enable"],
            timeoutMs: 5_000,
          })
          .catch(() => []);
  const comesBack = creating[0]?.entries[0]?.value === "true" && users.isUsed;
  return {
    sheet: sheet(`Delete ${names.join(", ")}`, {
      effects: [
        ...effects,
        ...(lost.offsets === 0 ? [info("The topic has no records.")] : []),
        ...(comesBack ? [warning("Clients create topics by using them here, so it can come back empty.")] : []),
      ],
      lost: lost.offsets === 0 ? null : lost,
      hit,
      stays,
      commands: [blum("topic", "delete", ...names)],
      typed: lost.offsets !== 0 && isMissed ? (names.length === 1 ? names[0]! : `${names.length} topics`) : null,
      delayMs: regretMs,
    }),
    async changeNow() {
      const found = await admin.describeTopics(names, options);
      const now = topics.map(({ id, name }, at) => ({ name, id: found[at]!.error === null ? found[at]!.id : id }));
      return now.some(({ id }, at) => id !== topics[at]!.id) ? { kind: "topic.delete", topics: now } : null;
    },
    async *apply() {
      // Topics are deleted by id, so that one that was created again under the same name is left alone.
      const deleted = await admin.deleteTopics(
        described.map(({ id }) => ({ id })),
        options,
      );
      view.topics.described.outdate();
      yield* outcomes(
        deleted.map(({ error }, at) => ({ about: names[at]!, error })),
        `Deleted ${names.join(", ")}.`,
      );
    },
  };
};

export const planAddPartitions: Planner<"topic.addPartitions"> = async ({ view }, { count, topic }) => {
  const { admin } = view;
  const [described] = await identified(admin, [topic]);
  const present = described!.partitions.length;
  const [checked] = await admin.createPartitions([{ name: topic.name, count }], { ...options, validateOnly: true });
  const dangers = checked!.error === null ? await growthWarnings(admin, topic.name, count) : [];
  return {
    sheet: sheet(`Add partitions to ${topic.name}`, {
      effects: [
        info(`${topic.name} gets ${countText(count, "partition")} instead of ${present}.`),
        ...dangers.map((danger) => warning(danger)),
        loss("Partitions cannot be removed again."),
      ],
      commands: [blum("topic", "alter", topic.name, "--partitions", count)],
      refused: checked!.error === null ? [] : [refusal(checked!.error, "count")],
    }),
    async *apply() {
      let warnings: string[];
      try {
        await identified(admin, [topic]);
        warnings = await addPartitions(admin, topic.name, count);
      } catch (error) {
        return yield* outcomes([{ about: topic.name, error }], "");
      }
      view.topics.described.outdate();
      const done = [`${topic.name} has ${count} partitions.`, ...warnings].join(" ");
      yield* outcomes([{ about: topic.name, error: null }], done);
    },
  };
};

export const planDeleteRecords: Planner<"records.delete"> = async (asked, { before, topic }) => {
  const { admin } = asked.view;
  await identified(admin, [topic]);
  const places = before.map(({ partition }) => ({ topic: topic.name, partition }));
  const [firsts, ends] = await Promise.all(
    (["earliest", "latest"] as const).map((spec) =>
      admin.findOffsets(
        places.map((place) => ({ ...place, spec })),
        options,
      ),
    ),
  );
  const cuts = before.map(({ offset, partition }, at) => {
    const first = firsts![at]!;
    const end = ends![at]!;
    if (end.error !== null) throw end.error;
    const to = Math.min(Math.max(offset ?? end.offset, first.offset), end.offset);
    return { topic: topic.name, partition, from: first.offset, to };
  });
  const offsets = cuts.reduce((sum, { from, to }) => sum + to - from, 0);
  const { effects, hit } = await usersHit(asked, [topic.name]);
  const isAll = before.every(({ offset }) => offset === null);
  const request = {
    partitions: cuts.map(({ partition, to }) => ({ topic: topic.name, partition, offset: to })),
    version: 1,
  };
  return {
    sheet: sheet(`Delete records of ${topic.name}`, {
      effects: [
        loss(`${countText(offsets, "offset")} are deleted for good. The topic and its later records stay.`),
        ...effects,
      ],
      lost: { offsets, bytes: null, fromMs: null, toMs: null },
      hit,
      commands: isAll
        ? [blum("topic", "truncate", topic.name, "--before", "end", "--yes")]
        : [
            `echo '${JSON.stringify(request)}' > delete.json`,
            blum("kafka-delete-records", "--offset-json-file", "delete.json"),
          ],
      typed: isAll && offsets > 0 ? topic.name : null,
      delayMs: regretMs,
    }),
    async *apply() {
      await identified(admin, [topic]);
      const deleted = await admin.deleteRecords(
        cuts.map(({ partition, to }) => ({ topic: topic.name, partition, beforeOffset: to })),
        options,
      );
      yield* outcomes(
        deleted.map(({ error, partition }) => ({ about: `${topic.name}-${partition}`, error })),
        `Deleted ${countText(offsets, "offset")}.`,
      );
    },
  };
};
