// A line at the top of the page that appears when the console or the cluster does not answer. What was shown stays on the page, and the page goes on by itself
// once they answer again.
import { serviceAwaySince } from "../lib/api.ts";
import { timeZone } from "../lib/preferences.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { clockTime } from "../lib/time.ts";
import { FailureNotice, Notice, Waiting } from "../parts/notice.tsx";

export function AwayNotice() {
  const { value, failure } = useStore(session);
  const zone = useStore(timeZone);
  const awaySince = useStore(serviceAwaySince);
  const since = (at: number): string => clockTime(at, zone).slice(0, 8);
  if (awaySince !== null)
    return (
      <div class="away-notice" role="alert">
        <Notice level="bad">
          The console has not responded since {since(awaySince)}. What you see is from then; the page continues by
          itself.
        </Notice>
      </div>
    );
  if (value?.cluster?.awaySinceMs)
    return (
      <div class="away-notice" role="alert">
        <Notice level="bad">
          No broker of {value.cluster.label ?? value.cluster.bootstrap} has responded since{" "}
          {since(value.cluster.awaySinceMs)}. What you see is from then; the page continues by itself.
        </Notice>
      </div>
    );
  if (value === null && failure !== null) return <FailureNotice failure={failure} />;
  if (value === null) return <Waiting lines={4} />;
  return null;
}
