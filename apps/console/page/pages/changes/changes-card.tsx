// The card on the overview with the newest changes.
import { formatAddress } from "../../lib/address.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { shortTime } from "../../lib/time.ts";
import { Notice, Waiting } from "../../parts/notice.tsx";
import { ChangeLine } from "./change-line.tsx";
import { useChanges } from "./use-changes.ts";

const shownMax = 6;

export function ChangesCard() {
  const { value, failure } = useChanges(null);
  const zone = useStore(timeZone);
  return (
    <section class="card">
      <header>
        <h2>{value === undefined ? "Changes" : `Changed since ${shortTime(value.sinceMs, zone)}`}</h2>
        <a href={formatAddress(["changes"])}>All changes</a>
      </header>
      {failure !== null && <Notice level="warn">{failure.message}</Notice>}
      {value === undefined && failure === null && <Waiting lines={3} />}
      {value !== undefined && (
        <>
          <ul class="changes">
            {value.changes.slice(0, shownMax).map((change) => (
              <ChangeLine key={JSON.stringify(change)} change={change} />
            ))}
          </ul>
          {value.changes.length === 0 && <p class="muted">No topic, setting, group or permission has changed.</p>}
          {value.changes.length > shownMax && <p class="muted">and {value.changes.length - shownMax} more</p>}
        </>
      )}
    </section>
  );
}
