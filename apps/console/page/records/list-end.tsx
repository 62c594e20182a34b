// What stands below the last record of a list: how far the topic was read, whether there are more records, and what an empty list means.
import type { Permission } from "../../contract/index.ts";
import { openDialog } from "../lib/dialogs.ts";
import { changeQuery } from "../lib/navigation.ts";
import { bytes, count } from "../lib/numbers.ts";
import { timeZone } from "../lib/preferences.ts";
import { useStore } from "../lib/store.ts";
import { shortTime } from "../lib/time.ts";
import { Button } from "../parts/button.tsx";
import { Meter } from "../parts/charts.tsx";
import { Empty, Waiting } from "../parts/notice.tsx";
import { type ReaderState, type RecordReader, rowsMax } from "./reader.ts";
import { searchAnswer } from "./search-notes.tsx";
import { SendRecord } from "./send-record.tsx";

interface ListEndProps {
  reader: RecordReader;
  state: ReaderState;
  topic: string;
  canWrite: Permission | null;
  days: string;
}

const pauseWords: Record<NonNullable<ReaderState["pause"]>, string> = {
  user: "Stopped.",
  time: "Few records so far in many offsets.",
  bytes: "Few records so far in many offsets.",
  missing: "That is all that can be read now.",
};

export function ListEnd({ reader, state, topic, canWrite, days }: ListEndProps) {
  const { rows, isReading, isComplete, pause, failure } = state;
  if (reader.isSearch) return <SearchEnd reader={reader} state={state} />;
  if (failure !== null) return null;
  if (pause !== null && !isReading)
    return (
      <p class="edge">
        {pauseWords[pause]}{" "}
        <button type="button" class="button small" onClick={() => void reader.goOn()}>
          {pause === "missing" ? "Try again" : "Continue"}
        </button>
      </p>
    );
  if (rows.length === 0) {
    if (isReading || !isComplete) return <Waiting lines={6} />;
    return (
      <Empty
        title="No records here"
        action={
          <>
            <Button
              look="main"
              permission={canWrite}
              onClick={() => openDialog((close) => <SendRecord topic={topic} onClose={close} />)}
            >
              Send a record…
            </Button>
            <button type="button" class="button" onClick={() => changeQuery({ follow: true })}>
              Wait for the next
            </button>
          </>
        }
      >
        What programs write to {topic} appears here, newest first.
      </Empty>
    );
  }
  const records = rows.filter((row) => row.kind === "record").length;
  return (
    <p class="muted small edge" role="status">
      {count(records)} shown, {days}
      {isReading && " · reading …"}
      {isComplete && (reader.query.back ? " · that is the beginning" : " · that is the end")}
      {!isReading && !isComplete && rows.length < rowsMax && " · more as you scroll"}
      {rows.length >= rowsMax && " · go to a time to see more"}
    </p>
  );
}

function SearchEnd({ reader, state }: { reader: RecordReader; state: ReaderState }) {
  const zone = useStore(timeZone);
  const { rows, isReading, isComplete, pause, progress, plan, failure } = state;
  if (failure !== null) return null;
  const found = rows.filter((row) => row.kind === "record").length;
  const part = progress?.topics[0];
  const reached = part?.reachedMs;
  const until =
    reached === null || reached === undefined
      ? ""
      : `${reader.query.back ? "back" : "up"} to ${shortTime(reached, zone)}`;
  const total = plan?.topics.reduce((sum, topic) => sum + (topic.bytes ?? 0), 0) ?? 0;
  const answer = searchAnswer(reader, state, found);
  const facts = isComplete
    ? []
    : [until, total > 0 && `${bytes(total)} to read`, plan?.isSlow && isReading && "each record has to be decoded"];
  return (
    <section class="search-end stack tight" aria-live="polite">
      {!isComplete && <Meter share={part?.share ?? 0} label="How much was searched" />}
      <div class="row wrap">
        <strong>{answer}</strong>
        <span class="muted">{facts.filter(Boolean).join(", ")}</span>
        <span class="push" />
        {isReading && (
          <button type="button" class="button small" onClick={() => reader.stop("user")}>
            Stop <kbd>Esc</kbd>
          </button>
        )}
        {!isReading && !isComplete && (
          <button type="button" class="button small" onClick={() => void reader.goOn()}>
            {pause === "missing" ? "Try again" : "Continue"}
          </button>
        )}
      </div>
      {(pause === "time" || pause === "bytes") && (
        <p class="muted">
          It has stopped by itself after {pause === "time" ? "30 seconds" : "5 GB"}. What was found stays.
        </p>
      )}
      {pause === "missing" && <p class="muted">Everything was searched but the partitions that cannot be read now.</p>}
    </section>
  );
}
