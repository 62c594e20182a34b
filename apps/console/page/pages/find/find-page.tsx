// The page that searches many topics at once. It shows the hits of all topics in the order of time, and how far the search is in each topic.
import { useEffect, useMemo, useState } from "preact/hooks";
import { formatAddress } from "../../lib/address.ts";
import { serviceNow } from "../../lib/api.ts";
import { useKeys } from "../../lib/keys.ts";
import { topicList, useList } from "../../lib/lists.ts";
import { address, go } from "../../lib/navigation.ts";
import { bytes, count, many } from "../../lib/numbers.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { shortTime } from "../../lib/time.ts";
import { readTime } from "../../lib/time-input.ts";
import { Meter } from "../../parts/charts.tsx";
import { Combobox } from "../../parts/combobox.tsx";
import { Empty, FailureNotice, Notice } from "../../parts/notice.tsx";
import { readFilter } from "../../records/filter-text.ts";
import type { SearchedTopic } from "../../records/progress.ts";
import { type ReaderState, RecordReader } from "../../records/reader.ts";
import { RecordTable } from "../../records/record-table.tsx";
import { inOrderOfTime } from "../../records/rows.ts";
import { FilterReading, searchAnswer, UnsearchedNotice } from "../../records/search-notes.tsx";
import { useReader } from "../../records/use-reader.ts";

export function FindPage() {
  const { stopped, ...query } = useStore(address).query;
  return (
    <>
      <h1 class="hidden-text">Find</h1>
      <FindForm key={JSON.stringify(query)} query={query} />
      {query.q ? (
        <Search key={JSON.stringify(query)} query={query} stopped={stopped} />
      ) : (
        <Empty title="Search across topics">
          An order's number, a customer's name, or an expression such as value.total {">"} 100: whatever stands in a
          key, a value or a header.
        </Empty>
      )}
    </>
  );
}

function FindForm({ query }: { query: Readonly<Record<string, string>> }) {
  const zone = useStore(timeZone);
  const topics = useList(topicList).rows ?? [];
  const [text, setText] = useState(query.q ?? "");
  const [where, setWhere] = useState(query.in ?? "");
  const [from, setFrom] = useState(query.from ?? "");
  const [error, setError] = useState<string | null>(null);
  const search = (event: Event): void => {
    event.preventDefault();
    const time = from.trim() === "" ? null : readTime(from, zone, serviceNow());
    if (time !== null && "error" in time) {
      setError(time.error);
      return;
    }
    const atMs = time === null ? null : "at" in time ? time.at : (time.choices[0] ?? null);
    go(["find"], {
      q: text.trim(),
      in: where.trim() || undefined,
      from: atMs === null ? undefined : new Date(atMs).toISOString(),
    });
  };
  return (
    <form class="find-form" onSubmit={search}>
      <label class="label">
        <span>Find</span>
        <input
          type="search"
          class="field"
          data-filter
          autofocus={!query.q}
          autocomplete="off"
          spellcheck={false}
          placeholder="ord-4711"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <Combobox
        label="in"
        isList
        placeholder="all topics"
        value={where}
        onChange={setWhere}
        suggestions={topics.filter((row) => !row.isInternal).map((row) => row.name)}
      />
      <label class="label">
        <span>back to</span>
        <input
          class="field"
          placeholder="the beginning"
          autocomplete="off"
          value={from}
          aria-invalid={error !== null}
          onInput={(event) => {
            setFrom(event.currentTarget.value);
            setError(null);
          }}
        />
      </label>
      <button type="submit" class="button main" disabled={text.trim() === ""}>
        Find
      </button>
      {error !== null && <p class="bad wide">{error}</p>}
    </form>
  );
}

function Search({ query, stopped }: { query: Readonly<Record<string, string>>; stopped: string | undefined }) {
  const reader = useReader(JSON.stringify(query), () => {
    const topics = (query.in ?? "*")
      .split(",")
      .map((name) => name.trim())
      .filter(Boolean);
    const untilMs = query.from ? Date.parse(query.from) : undefined;
    return new RecordReader(
      { topics, back: true, untilMs, filter: readFilter(query.q ?? "", query.as) },
      undefined,
      stopped,
    );
  });
  const state = useStore(reader.state);
  useEffect(() => {
    void reader.more();
    return () => reader.stop();
  }, [reader]);
  useKeys({ Escape: () => (state.isReading ? reader.stop("user") : false) });
  const rows = useMemo(() => inOrderOfTime(state.rows, true), [state.rows]);
  return (
    <div class="stack">
      <FilterReading filter={reader.query.filter} />
      <Progress reader={reader} state={state} found={rows.length} />
      {state.failure !== null && <FailureNotice failure={state.failure} retry={() => void reader.goOn()} />}
      {state.troubles.length > 0 && (
        <Notice level="warn">
          Not searched:{" "}
          {state.troubles
            .slice(0, 3)
            .map((trouble) => `${trouble.topic}-${trouble.partition} (${trouble.error.message})`)
            .join(", ")}
          {state.troubles.length > 3 && ` and ${state.troubles.length - 3} more`}
        </Notice>
      )}
      <UnsearchedNotice unsearched={state.unsearched} />
      {rows.length > 0 && <RecordTable rows={rows} isCompacted={false} hasTopics onEnd={() => void reader.more()} />}
    </div>
  );
}

const topicsShown = 8;

function Progress({ reader, state, found }: { reader: RecordReader; state: ReaderState; found: number }) {
  const zone = useStore(timeZone);
  const { progress, plan, isReading, isComplete, pause } = state;
  const topics = [...(progress?.topics ?? [])].sort((a, b) => b.found - a.found || a.share - b.share);
  const total = plan?.topics.reduce((sum, topic) => sum + (topic.bytes ?? 0), 0) ?? 0;
  const reached = (topic: SearchedTopic): string =>
    topic.share >= 1 ? "all of it" : topic.reachedMs === null ? "" : `back to ${shortTime(topic.reachedMs, zone)}`;
  const answer = searchAnswer(reader, state, found);
  return (
    <section class="card search-progress">
      <div class="row wrap">
        <strong role="status">{answer}</strong>
        <span class="muted">
          {plan !== null && `in ${many(plan.topics.length, "topic")}`}
          {total > 0 && `, ${bytes(total)}`}
          {progress !== null && `, ${count(progress.records)} records read`}
        </span>
        <span class="push" />
        {isReading && (
          <button type="button" class="button small" onClick={() => reader.stop("user")}>
            Stop <kbd>Esc</kbd>
          </button>
        )}
        {!isReading && !isComplete && (
          <button type="button" class="button small" onClick={() => void reader.goOn()}>
            Continue
          </button>
        )}
      </div>
      {(pause === "time" || pause === "bytes") && (
        <p class="muted">Stopped by itself after {pause === "time" ? "30 seconds" : "5 GB"}.</p>
      )}
      {!isComplete && topics.length > 0 && (
        <ul class="progress-lines">
          {topics.slice(0, topicsShown).map((topic) => (
            <li key={topic.name}>
              <a class="cut" href={formatAddress(["topics", topic.name])}>
                {topic.name}
              </a>
              <Meter share={topic.share} label={`${topic.name}, searched`} />
              <span class="muted cut">{reached(topic)}</span>
              <span class="right">{topic.found > 0 && `${count(topic.found)} found`}</span>
            </li>
          ))}
        </ul>
      )}
      {!isComplete && topics.length > topicsShown && (
        <p class="muted small">and {topics.length - topicsShown} more topics</p>
      )}
    </section>
  );
}
