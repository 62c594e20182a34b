// The page with everything that has changed since a certain day: topics, settings, groups, rights, users, schemas, connectors.
import { serviceNow } from "../../lib/api.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { many } from "../../lib/numbers.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { fullTime } from "../../lib/time.ts";
import { Empty, FailureNotice, Notice, Waiting } from "../../parts/notice.tsx";
import { ChangeLine } from "./change-line.tsx";
import { useChanges } from "./use-changes.ts";

const day = 86_400_000;
const spans: readonly [text: string, ms: number | null][] = [
  ["since you were here", null],
  ["since yesterday", day],
  ["in the last 7 days", 7 * day],
  ["in the last 30 days", 30 * day],
];

export function ChangesPage() {
  const { query } = useStore(address);
  const zone = useStore(timeZone);
  const days = Number(query.days ?? 0);
  const since = days > 0 ? Math.floor((serviceNow() - days * day) / 60_000) * 60_000 : null;
  const { value, failure } = useChanges(since);
  return (
    <>
      <header class="page-head">
        <h1>Changes</h1>
        <span class="facts">
          {value !== undefined &&
            `${many(value.changes.length, "change")} since ${fullTime(value.sinceMs, zone).replace(/:\d\d\.\d+/, "")}`}
        </span>
        <select
          class="field span"
          aria-label="Since when"
          value={String(days)}
          onChange={(event) =>
            changeQuery({ days: event.currentTarget.value === "0" ? undefined : event.currentTarget.value })
          }
        >
          {spans.map(([text, ms]) => (
            <option key={text} value={String((ms ?? 0) / day)}>
              {text}
            </option>
          ))}
        </select>
      </header>
      {failure !== null && <FailureNotice failure={failure} />}
      {value === undefined && failure === null && <Waiting lines={6} />}
      {value !== undefined && (
        <div class="stack">
          {value.isFirstVisit && (
            <Notice level="info">
              From today on, this browser remembers the names and settings of each day that the console is open. Until
              then, these are the changes since the console was started.
            </Notice>
          )}
          {value.missing.length > 0 && <Notice level="warn">Not compared: {value.missing.join(", ")}.</Notice>}
          {value.changes.length === 0 ? (
            <Empty title="Nothing has changed">
              Topics, settings, groups, permissions, users, schemas and connectors are as they were.
            </Empty>
          ) : (
            <ul class="changes card">
              {value.changes.map((change) => (
                <ChangeLine key={JSON.stringify(change)} change={change} />
              ))}
            </ul>
          )}
        </div>
      )}
    </>
  );
}
