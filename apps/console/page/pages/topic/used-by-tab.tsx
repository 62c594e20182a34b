// The tab that says who would notice if the topic were gone: groups, producers, connectors, jobs, queries, services, and the schemas of its records.
import type { ProducerRow, TopicPage, TopicUser } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { serviceNow } from "../../lib/api.ts";
import { count, listed, many } from "../../lib/numbers.ts";
import { groupHref, schemaTypeName } from "../../lib/things.ts";
import { ago, duration } from "../../lib/time.ts";
import { Mark, Notice, PartState } from "../../parts/notice.tsx";
import { Gaps, pipelineHref, UserLink } from "../../parts/topic-users.tsx";

export function UsedByTab({ topic }: { topic: TopicPage }) {
  const { readers, producers, schemas, row, userGaps, users } = topic;
  const others = users.filter(({ kind }) => kind !== "group");
  const groups = readers.value ?? [];
  const live = groups.filter((group) => group.members !== 0);
  const before = groups.length - live.length;
  const writers = byProducer(producers.value ?? []);
  const isKnown = readers.value !== null && userGaps.length === 0;
  const isUsed = groups.length + writers.length + users.length > 0;
  return (
    <div class="stack">
      <Gaps gaps={userGaps} />
      {(isKnown || isUsed) && (
        <Notice
          level={isUsed ? "info" : "ok"}
          action={isUsed && row.owner === null ? <a href={pipelineHref(row.name)}>Show in the pipeline</a> : undefined}
        >
          {row.owner !== null
            ? `${row.owner} stores its state in ${row.name}, and would lose it if the topic were deleted.`
            : isUsed
              ? `Deleting ${row.name} would be noticed${noticedBy(live.length, before, others)}.`
              : `Nobody uses ${row.name}: no group has read it, nothing has written to it lately, and no connector, job or query knows it.`}
          {topic.isCreatedByWriting && " A program that writes to it creates it again."}
        </Notice>
      )}
      <div class="cards">
        {others.length > 0 && (
          <section class="card">
            <header>
              <h2>Connectors, jobs and services</h2>
            </header>
            <ul class="lines">
              {others.map((user) => (
                <li key={JSON.stringify(user.about ?? user.name)}>
                  <span class="grow cut">
                    <UserLink user={user} /> <span class="muted">{user.role}</span>
                  </span>
                  {user.fault !== null && (
                    <span title={user.fault.text}>
                      <Mark level={user.fault.level === "problem" ? "bad" : "warn"} /> {user.fault.label}
                    </span>
                  )}
                  <span class="muted">
                    {user.uses.map((use) => (use === "keeps" ? "stores state" : use)).join(", ")}
                  </span>
                </li>
              ))}
            </ul>
          </section>
        )}
        <section class="card">
          <header>
            <h2>Groups that read it</h2>
          </header>
          <PartState part={readers} />
          <ul class="lines">
            {groups.map((group) => (
              <li key={group.group}>
                <a href={groupHref(group.group)} class="cut grow">
                  {group.group}
                </a>
                <span class="muted">{group.members === null ? "has members" : many(group.members, "member")}</span>
                <span class="right">
                  {group.behind === null ? (
                    ""
                  ) : group.behind === 0 ? (
                    <>
                      <Mark level="ok" /> keeps up
                    </>
                  ) : (
                    `${count(group.behind)} behind${group.behindMs === null ? "" : `, ${duration(group.behindMs)}`}`
                  )}
                </span>
              </li>
            ))}
          </ul>
          {readers.value !== null && groups.length === 0 && <p class="muted">No group has committed an offset.</p>}
        </section>
        <section class="card">
          <header>
            <h2>Who writes to it</h2>
          </header>
          <PartState part={producers} />
          <ul class="lines">
            {writers.slice(0, 20).map((writer) => (
              <li key={writer.producerId}>
                <span class="grow">producer {writer.producerId}</span>
                <span class="muted">{writer.partitions}</span>
                <span class="right">{ago(writer.lastWrittenMs, serviceNow())}</span>
              </li>
            ))}
          </ul>
          {producers.value !== null && writers.length === 0 && (
            <p class="muted">No producer that Kafka remembers. Producers without idempotence are not remembered.</p>
          )}
        </section>
        <section class="card">
          <header>
            <h2>Schemas</h2>
          </header>
          <PartState part={schemas} />
          <ul class="lines">
            {(schemas.value ?? []).map((schema) => (
              <li key={schema.subject}>
                <a class="grow cut" href={formatAddress(["schemas"], { subject: schema.subject })}>
                  {schema.subject}
                </a>
                <span class="muted">
                  {schemaTypeName(schema.type)}, version {schema.version}
                </span>
              </li>
            ))}
          </ul>
          {schemas.value?.length === 0 && <p class="muted">None</p>}
        </section>
      </div>
    </div>
  );
}

function byProducer(rows: readonly ProducerRow[]): { producerId: string; lastWrittenMs: number; partitions: string }[] {
  const found = new Map<string, { lastWrittenMs: number; partitions: number }>();
  for (const row of rows) {
    const old = found.get(row.producerId);
    found.set(row.producerId, {
      lastWrittenMs: Math.max(row.lastWrittenMs, old?.lastWrittenMs ?? 0),
      partitions: (old?.partitions ?? 0) + 1,
    });
  }
  return [...found]
    .map(([producerId, { lastWrittenMs, partitions }]) => ({
      producerId,
      lastWrittenMs,
      partitions: many(partitions, "partition"),
    }))
    .sort((a, b) => b.lastWrittenMs - a.lastWrittenMs);
}

/** Names the connectors, jobs and queries. Without any, says how many groups read a topic, and how many others, which have no members now, have read it. */
function noticedBy(live: number, before: number, others: readonly TopicUser[]): string {
  if (others.length > 0) {
    const groups = live + before === 0 ? "" : `. ${many(live + before, "group has", "groups have")} offsets in it`;
    return ` by ${listed(others.map(({ name, role }) => `the ${role} ${name}`))}${groups}`;
  }
  if (live === 0 && before === 0) return "";
  if (live === 0) return `: ${many(before, "group has", "groups have")} read it before`;
  const more = before === 0 ? "" : `, ${many(before, "more has", "more have")} read it before`;
  return `: ${many(live, "group reads", "groups read")} it now${more}`;
}
