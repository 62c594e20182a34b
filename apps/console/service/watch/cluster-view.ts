// All that the console knows about the cluster as one user sees it. All pages of this user share it, so a list is read once for all of them. While nobody
// looks, the cluster is read once a minute for the history, and after an hour not at all.

import {
  type Admin,
  aclOperations,
  type ClientOptions,
  type ClusterDescription,
  type ListedGroup,
} from "@blumfeld/client";
import { housekeepingMs, type Logger, type Random, type TimerHandle, within } from "@blumfeld/core/base";
import { deadLetterName } from "@blumfeld/operations/doctor/dead-letters";
import type { Failure, GroupRow, TopicNote, TopicRow } from "../../contract/index.ts";
import { Cached, type CachedPorts } from "../base/cached.ts";
import { CountHistory } from "../base/count-history.ts";
import type { JsonText } from "../base/json-text.ts";
import { RowVersions } from "../base/row-versions.ts";
import { WorkPause } from "../base/work-pause.ts";
import type { TopicRules } from "../decoding/topic-rules.ts";
import { type KnownDisks, readDisks } from "./disks.ts";
import { GroupWatch, groupRow } from "./group-watch.ts";
import type { KnownTopic, TopicTable } from "./topic-table.ts";
import type { TopicUsers, TopicUsersSource } from "./topic-users.ts";
import { TopicWatch } from "./topic-watch.ts";

export interface ViewParts extends CachedPorts {
  readonly random: Random;
  readonly logger: Logger;
  /** The clients that act as the user. The view does not close them. */
  readonly admin: Admin;
  readonly options: ClientOptions;
  /** The user as Kafka names it, such as `User:ann`; null without a login. */
  readonly principal: string | null;
  readonly rules?: TopicRules;
}

const watchedMs = 30_000;
const watchedEveryMs = 5_000;
const idleEveryMs = 60_000;
const idleMsMax = 3_600_000;
/** The space in use on a disk is measured once a minute. After this many measurements, the console begins to foretell when the disk will be full. */
const diskMomentsMin = 10;
const lookMsMax = 2_000;
/** How long `firstLook` waits at most for the names of the topics. */
const namesMsMax = 10_000;
/**
 * The time between two reads of the settings of all topics, which the list of topics shows. After a change that is made in the console, the next request reads
 * them again.
 */
const settingsEveryMs = 600_000;
/** The settings of a new topic tell whether its number of records is exact, so they do not wait as long. */
const newSettingsEveryMs = 10_000;
/** How long the list of topics waits for the services to say who uses them. */
const usersWaitMs = 200;
const unusedMs = 30 * 86_400_000;

const topicFields: readonly (keyof TopicRow)[] = [
  "name",
  "id",
  "isInternal",
  "partitions",
  "replicas",
  "rate",
  "rates",
  "bytes",
  "offsets",
  "keptMs",
  "isCompacted",
  "isTransactional",
  "lastWrittenMs",
  "readers",
  "readerCount",
  "users",
  "userCount",
  "owner",
  "notes",
];
const groupFields: readonly (keyof GroupRow)[] = [
  "id",
  "type",
  "protocol",
  "state",
  "members",
  "topics",
  "behind",
  "behindMs",
  "lost",
  "trend",
  "cause",
];

export class ClusterView {
  readonly parts: ViewParts;
  readonly topics: TopicWatch;
  readonly groups: GroupWatch;
  readonly cluster: Cached<ClusterDescription>;
  readonly disks: Cached<KnownDisks>;
  readonly #topicRows: RowVersions<TopicRow>;
  readonly #groupRows: RowVersions<GroupRow>;
  readonly #pause = new WorkPause();
  #usedMs: number;
  #timer: TimerHandle | null = null;
  #sampling: Promise<void> | null = null;
  #isClosed = false;
  #sampleCount = 0;
  /**
   * How many times the topics, their settings, the disks and the offsets had been read when `#noteTopics` last looked for changed topics. The numbers are
   * joined to one text. As long as this text stays the same, nothing new was read.
   */
  #noted = "";
  #notedUsers: TopicUsers | null = null;
  /** How many bytes were in use in each log directory over the last hour, to tell when its disk will be full. */
  readonly #diskUse = new CountHistory({ everyMs: 60_000, momentsMax: 61 });
  /** Since when the cluster does not answer; null while it answers. */
  awaySinceMs: number | null = null;

  constructor(parts: ViewParts) {
    this.parts = parts;
    const { admin, random } = parts;
    this.topics = new TopicWatch(admin, parts);
    this.groups = new GroupWatch(admin, parts, this.topics);
    this.cluster = new Cached(parts, () =>
      admin.describeCluster({ includeAuthorizedOperations: true, includeFencedBrokers: true, timeoutMs: 5_000 }),
    );
    this.disks = new Cached(parts, async () => {
      await this.topics.described.part(60_000, 5_000);
      const disks = await readDisks(admin, this.topics.described.value?.topics ?? null);
      const used = disks.dirs.flatMap(({ brokerId, path, totalBytes, usableBytes }) =>
        totalBytes === null || usableBytes === null ? [] : [[`${brokerId} ${path}`, totalBytes - usableBytes] as const],
      );
      this.#diskUse.add(parts.clock.wallMs(), new Map(used));
      return disks;
    });
    const run = Buffer.from(random.bytes(6)).toString("base64url").replaceAll(".", "");
    this.#topicRows = new RowVersions(run, topicFields, ({ name }) => name);
    this.#groupRows = new RowVersions(run, groupFields, ({ id }) => id);
    this.#usedMs = parts.clock.monotonicMs();
  }

  isMasked(topic: string): boolean {
    return this.parts.rules?.maskOf(topic) != null;
  }

  get admin(): Admin {
    return this.parts.admin;
  }

  /** How many times the offsets of topics and groups were read. */
  get sampleCount(): number {
    return this.#sampleCount;
  }

  get usedMs(): number {
    return this.#usedMs;
  }

  /** Call this for each request of the page: the cluster is read more often while somebody looks. */
  use(): void {
    const { clock } = this.parts;
    const isFirst = this.#timer === null;
    const wasIdle = clock.monotonicMs() - this.#usedMs > watchedMs;
    this.#usedMs = clock.monotonicMs();
    if (isFirst || wasIdle) this.#plan(0);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Reads the offsets of topics and groups now, and resolves when that is done. */
  sample(): Promise<void> {
    this.#sampling ??= this.#sample().finally(() => {
      this.#sampling = null;
    });
    return this.#sampling;
  }

  /** Reads the offsets of topics and groups now. Resolves when that is done, but after two seconds at the latest. */
  async look(): Promise<void> {
    const { timers } = this.parts;
    await within(timers, lookMsMax, this.sample());
  }

  /**
   * Reads the offsets of topics and groups if they were never read. Before that, waits for the names of the topics, which take long to read in a large cluster.
   * Call this before you send other large requests to the cluster, so that they do not delay the list of topics.
   */
  async firstLook(): Promise<void> {
    if (this.#sampleCount > 0) return;
    await this.topics.described.part(settingsEveryMs, namesMsMax);
    await this.look();
  }

  /** The list of topics. The first answer may have little more than their names. What takes the cluster longer to tell comes with later answers. */
  async topicList(since: string | null, usage: TopicUsersSource): Promise<JsonText> {
    const { described, settings } = this.topics;
    const { atMs, error } = await described.part(watchedEveryMs);
    const model = await usage.read(usersWaitMs);
    if (this.#sampleCount > 0) {
      void this.disks.freshen(60_000);
      void settings.freshen(this.topics.hasOtherTopics ? newSettingsEveryMs : settingsEveryMs);
    }
    const table = described.value?.topics;
    const isFirst = this.#sampleCount === 0 && this.#noted === "" && table !== undefined;
    if (!isFirst) this.#noteTopics(model);
    const errors = [
      ...fieldErrors(error, ["name"]),
      ...fieldErrors(settings.error, ["keptMs", "isCompacted"]),
      ...fieldErrors(this.disks.error, ["bytes"]),
      ...model.gaps.flatMap((gap) => (gap.code === "READING" ? [] : fieldErrors(gap, ["users", "userCount"]))),
    ];
    const isFilling =
      this.#sampleCount === 0 ||
      model.gaps.some(({ code }) => code === "READING") ||
      [described, settings, this.disks].some((one) => one.isNew && one.error === null);
    const rowOf = (name: string): TopicRow => this.topicRow(table!.get(name)!, model);
    const rest = { atMs, mayHaveMore: this.#mayHaveMore(), isFilling, errors };
    return isFirst ? this.#topicRows.firstAnswer(table.names, rowOf, rest) : this.#topicRows.answer(since, rowOf, rest);
  }

  /** Notes which topics have changed, if anything was read from the cluster since the last time. */
  #noteTopics(model: TopicUsers): void {
    const { described, settings } = this.topics;
    const table = described.value?.topics;
    const now = [described, settings, this.disks].map((one) => one.readCount).join(" ") + this.#sampleCount;
    const isReading = settings.isNew && settings.error === null;
    if (table === undefined || (now === this.#noted && model === this.#notedUsers && !isReading)) return;
    this.#noted = now;
    this.#notedUsers = model;
    this.#topicRows.replace(this.#allTopicRows(table, model));
  }

  *#allTopicRows(table: TopicTable, model: TopicUsers): Generator<TopicRow> {
    for (let row = 0; row < table.size; row++) yield this.topicRow(table.at(row), model);
  }

  async groupList(since: string | null): Promise<JsonText> {
    const { atMs, error, value } = await this.groups.listed.part(watchedEveryMs);
    const listed = new Map(value?.groups.map((group) => [group.groupId, group]));
    const rowOf = (id: string): GroupRow => this.#groupRow(listed.get(id)!);
    if (value !== null) this.#groupRows.replace(this.groupRows());
    return this.#groupRows.answer(since, rowOf, {
      atMs,
      mayHaveMore: this.#mayHaveMore(),
      isFilling: this.#sampleCount === 0,
      errors: [error, ...(value?.failures ?? [])].flatMap((one) => fieldErrors(one, ["id"])),
    });
  }

  /** When the disk of a log directory will be full if it goes on filling as now. Null if it is not filling, or if that is not known yet. */
  diskFullAtMs(broker: number, path: string): number | null {
    const dir = this.disks.value?.dirs.find((one) => one.brokerId === broker && one.path === path);
    const counts = this.#diskUse.counts(`${broker} ${path}`).flatMap((count) => count ?? []);
    const times = this.#diskUse.timesMs;
    const spanMs = (times.at(-1) ?? 0) - (times.at(-counts.length) ?? 0);
    const grown = (counts.at(-1) ?? 0) - (counts[0] ?? 0);
    if (dir?.usableBytes == null || counts.length < diskMomentsMin || grown <= 0 || spanMs <= 0) return null;
    return Math.round(this.parts.clock.wallMs() + (dir.usableBytes / grown) * spanMs);
  }

  *groupRows(): Generator<GroupRow> {
    for (const listed of this.groups.listed.value?.groups ?? []) yield this.#groupRow(listed);
  }

  #groupRow(listed: ListedGroup): GroupRow {
    const { groupId } = listed;
    return groupRow(listed, this.groups.stateOf(groupId), this.groups.behind.counts(groupId).slice(-12));
  }

  topicRow(topic: KnownTopic, model: TopicUsers): TopicRow {
    const { id, isInternal, name, offline, partitions, replicas, replicasAway } = topic;
    const { offsets } = this.topics;
    const row = offsets?.table.rowOf(name);
    const settings = this.topics.settingsOf(name);
    const readers = this.groups.readersOf(name);
    const held = row === undefined ? null : offsets!.heldIn(row);
    const writtenMs = row === undefined ? Number.NaN : offsets!.writtenMs[row]!;
    const lastWrittenMs = Number.isNaN(writtenMs) ? null : writtenMs;
    const notes: TopicNote[] = [];
    if (offline > 0) notes.push({ kind: "offline", count: offline });
    if (replicasAway > 0) notes.push({ kind: "replicasAway", count: replicasAway });
    const users = model.usersOf(name);
    const isKnown = users.length > 0 || (this.#sampleCount > 0 && !model.gaps.some(({ code }) => code === "READING"));
    const userCount = users.length > 0 || (isKnown && model.gaps.length === 0) ? users.length : null;
    const behind = users.filter(({ user, uses }) => uses[0] === "reads" && model.isBehind(user)).length;
    if (behind > 0) notes.push({ kind: "groupsBehind", count: behind });
    const isForLetters = deadLetterName.test(name) || users.some(({ user }) => user.deadLetters === name);
    if ((held ?? 0) > 0 && isForLetters) notes.push({ kind: "deadLetters", count: held! });
    const isOld = lastWrittenMs !== null && this.parts.clock.wallMs() - lastWrittenMs > unusedMs;
    if (!isInternal && userCount === 0 && isOld) notes.push({ kind: "unused" });
    const rate = this.topics.written.rate(name);
    return {
      name,
      id,
      isInternal,
      partitions,
      replicas,
      // A new topic is measured only within a minute, but without records both figures are known.
      rate: rate === null ? (held === 0 ? 0 : null) : rounded(rate),
      rates: row === undefined ? null : ratesOf(this.topics.written.rates(name)),
      bytes: this.disks.value?.bytesOf(name) ?? (held === 0 && this.disks.value !== null ? 0 : null),
      offsets: held,
      keptMs: settings?.keptMs ?? null,
      isCompacted: settings?.isCompacted ?? null,
      isTransactional: model.transactionalTopics.has(name),
      lastWrittenMs,
      readers: readers?.names ?? null,
      readerCount: readers?.count ?? null,
      users: isKnown
        ? users.slice(0, 3).map(({ user: { about, name, role }, uses }) => ({ name, role, about, use: uses[0]! }))
        : null,
      userCount,
      owner: model.ownerOf(name)?.name ?? null,
      notes,
    };
  }

  /** Whether there may be more than the lists show: a user who may not describe the whole cluster sees only what the ACLs allow. */
  #mayHaveMore(): boolean {
    const { principal } = this.parts;
    const bits = this.cluster.value?.authorizedOperations ?? null;
    return principal !== null && bits !== null && (bits & (1 << aclOperations.describe)) === 0;
  }

  #plan(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer?.cancel();
    this.#timer = this.parts.timers.after(delayMs, () => {
      const { clock } = this.parts;
      const startedMs = clock.monotonicMs();
      this.sample().then(() => {
        const idleMs = clock.monotonicMs() - this.#usedMs;
        if (idleMs > idleMsMax) this.#timer = null;
        else {
          // While the cluster is away, each read lasts until its timeouts. That says nothing about how much work a read is.
          const isAway = this.awaySinceMs !== null || this.cluster.error !== null;
          if (!isAway) this.#pause.noteRead(clock.monotonicMs() - startedMs);
          this.#plan(
            Math.max(
              housekeepingMs(this.parts.timers, idleMs < watchedMs ? watchedEveryMs : idleEveryMs),
              this.#pause.ms,
            ),
          );
        }
      });
    });
  }

  async #sample(): Promise<void> {
    const { clock, logger } = this.parts;
    await this.cluster.part(watchedEveryMs);
    const { error } = this.cluster;
    if (error === null) this.awaySinceMs = null;
    else this.awaySinceMs ??= clock.wallMs();
    try {
      await this.topics.sample();
      await this.groups.sample();
      this.#sampleCount++;
    } catch (err) {
      logger.debug({ err }, "a look at the cluster has failed; the next one follows");
    }
  }
}

const fieldErrors = (error: Failure | null, fields: readonly string[]) =>
  error === null ? [] : [{ ...error, fields }];

/** The last ten rates at which records were written to a topic. Returns an empty list if all of them are 0, as for most topics of a large cluster. */
function ratesOf(rates: readonly (number | null)[]): number[] {
  const last = rates.slice(-10).map((one) => rounded(one ?? 0));
  return last.some((one) => one > 0) ? last : [];
}

const rounded = (rate: number): number => (rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate));
