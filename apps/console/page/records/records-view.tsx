// The records of a topic: the chart of how many were written when, the toolbar, the list, and the open record beside it.
import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Permission } from "../../contract/index.ts";
import { formatAddress } from "../lib/address.ts";
import { failureOf, isLoginNeeded } from "../lib/api.ts";
import { useKeys } from "../lib/keys.ts";
import { besideFits, useMedia } from "../lib/media.ts";
import { address, changeQuery } from "../lib/navigation.ts";
import { count, many } from "../lib/numbers.ts";
import { timeZone } from "../lib/preferences.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { shortTime } from "../lib/time.ts";
import { say } from "../parts/announce.tsx";
import { copyText } from "../parts/copy.tsx";
import { Empty, FailureNotice, Notice } from "../parts/notice.tsx";
import { FollowBar, useFollower } from "./following.tsx";
import { ListEnd } from "./list-end.tsx";
import { type ReaderState, RecordReader, sentHere } from "./reader.ts";
import { RecordPanel } from "./record-panel.tsx";
import { daysOf, RecordTable } from "./record-table.tsx";
import { inOrderOfTime, placeOf, type Row, readPlace } from "./rows.ts";
import { FilterReading, UnsearchedNotice } from "./search-notes.tsx";
import { TimeStrip } from "./time-strip.tsx";
import { goToTime, noPlace, Toolbar } from "./toolbar.tsx";
import { ColumnsMenu, useLayout } from "./use-columns.tsx";
import { useReader } from "./use-reader.ts";
import { viewQuery } from "./view-query.ts";

interface RecordsViewProps {
  topic: string;
  topicId: string | undefined;
  isCompacted: boolean;
  canWrite: Permission | null;
}

/** The id that each topic had when its records were last shown. While a topic is deleted, its list is not shown at all. */
const shownIds = new Map<string, string>();
const shownIdsMax = 100;

/** Whether the topic was deleted and created again. `readAgain` is called when that is noticed. */
function useIsRecreated(topic: string, id: string | undefined, isRefused: boolean, readAgain: () => void): boolean {
  const [isRecreated, setRecreated] = useState(false);
  useEffect(() => {
    const before = shownIds.get(topic);
    if (shownIds.size >= shownIdsMax) shownIds.clear();
    if (id) shownIds.set(topic, id);
    if (!isRefused && (!id || before === undefined || before === id)) return;
    setRecreated(true);
    readAgain();
  }, [id, isRefused]);
  return isRecreated;
}

export function RecordsView({ topic, topicId, isCompacted, canWrite }: RecordsViewProps) {
  const { query: search } = useStore(address);
  const zone = useStore(timeZone);
  const isBeside = useMedia(besideFits);
  const { query, position, error } = viewQuery(topic, search);
  const [turn, setTurn] = useState(0);
  const key = JSON.stringify([query, position, turn]);
  const reader = useReader(key, () => new RecordReader(query, position, search.stopped));
  const state = useStore(reader.state);
  const isFollowing = search.follow !== undefined;
  const here = useStore(session).value?.cluster;
  const isForeign = Boolean(search.cluster) && here !== null && here !== undefined && search.cluster !== here.id;
  // If the user follows the topic with a filter, the list shows only records that arrive from now on. The older ones are not searched.
  const isReadingAll = error === null && !isForeign && !(isFollowing && reader.isSearch);
  useEffect(() => {
    if (isReadingAll) void reader.more();
    return () => reader.stop();
  }, [reader, isReadingAll]);
  useEffect(() => {
    if (isFollowing) return;
    // When the user sends a record from this page, the list of records is read again. A search that was stopped is not repeated, so that its results stay on
    // the page.
    return sentHere.subscribe(() => {
      if (!reader.isSearch || reader.state.get().pause === null) setTurn((old) => old + 1);
    });
  }, [reader, isFollowing]);
  const isLoggedOut = useStore(isLoginNeeded);
  useEffect(() => {
    if (!isLoggedOut && reader.state.get().failure?.code === "LOGIN_NEEDED") void reader.more();
  }, [reader, isLoggedOut]);

  const follower = useFollower(isFollowing && !state.isReading, reader);
  const found = useMemo(
    () => (reader.isSearch ? inOrderOfTime(state.rows, query.back === true) : state.rows),
    [reader, state.rows],
  );
  const rows = follower.state?.rows ?? found;
  const layout = useLayout(rows, reader);
  const isRaw = search.raw !== undefined;
  const [shownFields, setShownFields] = useState<readonly string[]>([]);
  // A link names its topic's id, and its page says by itself that this is another topic.
  const isLinked = query.topicId !== undefined || position !== undefined || search.stopped !== undefined;
  const isRefused = !isLinked && (follower.state?.failure ?? state.failure)?.code === "ANOTHER_TOPIC";
  const isRecreated = useIsRecreated(topic, topicId, isRefused, () => setTurn((old) => old + 1));
  const open = readPlace(search.open);
  const places = useRef<Row[]>([]);
  places.current = rows.filter((row) => row.kind === "record");

  const step = useCallback(
    (by: number): void => {
      const at = places.current.findIndex((row) => row.kind === "record" && placeOf(row.record) === search.open);
      const next = places.current[at + by];
      if (next?.kind === "record") changeQuery({ open: placeOf(next.record) }, true);
    },
    [search.open],
  );
  const copyLink = (): void => void copyLinkTo(topic, search, state, topicId);
  useKeys({
    t: goToTime,
    n: () => {
      changeQuery(noPlace);
      setTurn((old) => old + 1);
    },
    b: () => changeQuery({ ...noPlace, from: "oldest" }),
    f: () => changeQuery({ ...noPlace, follow: isFollowing ? undefined : true }),
    y: copyLink,
    " ": () => (isFollowing ? follower.toggle() : false),
    Escape: () => {
      if (open !== null) changeQuery({ open: undefined });
      else if (isFollowing) changeQuery({ follow: undefined });
      else if (state.isReading) reader.stop("user");
      else return false;
    },
  });

  if (isForeign) return <ForeignLink topic={topic} wanted={search.cluster ?? ""} here={here.label ?? here.bootstrap} />;
  if (open !== null && !isBeside)
    return (
      <RecordPanel
        topic={topic}
        {...open}
        isCompacted={isCompacted}
        canWrite={canWrite}
        onStep={step}
        onClose={() => changeQuery({ open: undefined })}
      />
    );
  return (
    <div class="stack records">
      <TimeStrip
        topic={topic}
        partitions={query.partitions}
        shown={timesOf(rows)}
        onChoose={(atMs) => changeQuery({ ...noPlace, from: new Date(atMs).toISOString(), back: true })}
      />
      <Toolbar query={query} address={search} copyLink={copyLink}>
        <ColumnsMenu layout={layout} shown={shownFields} isRaw={isRaw} />
      </Toolbar>
      <FilterReading filter={query.filter} />
      {isRecreated && (
        <Notice level="warn">{topic} was deleted and created again. These are the records of the new topic.</Notice>
      )}
      {error !== null && <Notice level="bad">{error}</Notice>}
      {isFollowing && <FollowBar follower={follower} isFailureHandled={isRefused} />}
      <div class={open === null ? "" : "beside"}>
        <div class="list">
          {!isFollowing && (search.from || search.at || search.offset || reader.isResumed) && (
            <Earlier key={key} reader={reader} isBack={query.back === true} />
          )}
          <RecordTable
            rows={rows}
            isCompacted={isCompacted}
            layout={isRaw ? null : layout}
            onFields={setShownFields}
            open={search.open}
            onEnd={isFollowing ? undefined : () => void reader.more()}
            endKey={state.isReading}
          />
          {!isRefused && <Troubles state={state} retry={() => void reader.more()} />}
          <UnsearchedNotice unsearched={follower.state?.unsearched ?? state.unsearched} />
          {!isFollowing && (
            <ListEnd reader={reader} state={state} topic={topic} canWrite={canWrite} days={daysOf(rows, zone)} />
          )}
        </div>
        {open !== null && (
          <RecordPanel
            topic={topic}
            {...open}
            isCompacted={isCompacted}
            canWrite={canWrite}
            onStep={step}
            onClose={() => changeQuery({ open: undefined })}
          />
        )}
      </div>
    </div>
  );
}

function timesOf(rows: readonly Row[]): readonly [number, number] | null {
  let from = Number.POSITIVE_INFINITY;
  let to = Number.NEGATIVE_INFINITY;
  for (const row of rows) {
    if (row.kind !== "record") continue;
    from = Math.min(from, row.record.timeMs);
    to = Math.max(to, row.record.timeMs);
  }
  return from <= to ? [from, to] : null;
}

/** Copies a link that shows the same records to anybody, also later: it contains the exact position, the cluster's id and the topic's id. */
async function copyLinkTo(
  topic: string,
  search: Readonly<Record<string, string>>,
  state: ReaderState,
  topicId: string | undefined,
): Promise<void> {
  const kept: Record<string, string | true | undefined> = {};
  for (const [name, value] of Object.entries(search)) kept[name] = value === "" ? true : value;
  const hash = formatAddress(["topics", topic], {
    ...kept,
    ...noPlace,
    open: search.open,
    back: search.from === undefined || search.back !== undefined ? true : undefined,
    at: search.at ?? state.plan?.start,
    id: topicId,
    cluster: session.get().value?.cluster?.id,
  });
  const link = `${location.origin}${location.pathname}${hash}`;
  if (!(await copyText(link, "Link copied: it shows these records anywhere"))) say(`Copy this address: ${link}`);
}

/** Shown instead of the records if the link was made for another cluster. This cluster's topic only has the same name. */
function ForeignLink({ topic, wanted, here }: { topic: string; wanted: string; here: string }) {
  return (
    <Empty
      title="This link was made for another cluster"
      action={
        <a class="button" href={formatAddress(["topics", topic])}>
          Show {topic} of {here}
        </a>
      }
    >
      It has the id <code>{wanted}</code>. This is the console of {here}.
    </Empty>
  );
}

function Earlier({ reader, isBack }: { reader: RecordReader; isBack: boolean }) {
  const [isDone, setDone] = useState(false);
  const [isLoading, setLoading] = useState(false);
  const zone = useStore(timeZone);
  const { isReading, rows } = useStore(reader.state);
  if (rows.length === 0 && !reader.isResumed) return null;
  const firstMs = rows.find((row) => row.kind === "record")?.record.timeMs;
  const load = async (): Promise<void> => {
    const before = document.documentElement.scrollHeight;
    setLoading(true);
    try {
      setDone(!(await reader.earlier()));
    } catch (error) {
      say(failureOf(error).message);
    }
    setLoading(false);
    // The new rows stand above those in view. Scroll by their height, so that what the user sees stays in place.
    requestAnimationFrame(() => scrollBy(0, document.documentElement.scrollHeight - before));
  };
  if (isDone) return <p class="muted small edge">{isBack ? "Nothing newer" : "Nothing earlier"}</p>;
  return (
    <button
      type="button"
      class="button quiet small edge"
      disabled={isLoading || (reader.isSearch && isReading)}
      onClick={() => void load()}
    >
      {isBack ? "Newer" : "Earlier"} than {firstMs === undefined ? "these" : shortTime(firstMs, zone)}
    </button>
  );
}

function Troubles({ state, retry }: { state: ReaderState; retry: () => void }) {
  const { troubles, failure, nextTryMs } = state;
  return (
    <>
      {failure !== null && <FailureNotice failure={failure} retry={retry} />}
      {troubles.length > 0 && (
        <Notice level="warn">
          {count(troubles.length)} {troubles.length === 1 ? "partition is" : "partitions are"} missing here:{" "}
          {troubles
            .slice(0, 3)
            .map((trouble) => `${trouble.partition}: ${trouble.error.message}`)
            .join("; ")}
          {nextTryMs !== null &&
            `. The next attempt follows in ${many(Math.ceil((nextTryMs - Date.now()) / 1000), "second")}.`}
        </Notice>
      )}
    </>
  );
}
