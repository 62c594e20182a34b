// The state of a SQL job, or of one of ksqlDB's queries, as a mark and a word.
import { type Level, Mark } from "../../parts/notice.tsx";

const states: Record<string, [Level, string]> = {
  RUNNING: ["ok", "running"],
  RESTARTING: ["warn", "restarting"],
  FAILED: ["bad", "failed"],
  FINISHED: ["info", "finished"],
  CANCELED: ["info", "stopped"],
  SUSPENDED: ["info", "suspended"],
  PAUSED: ["info", "paused"],
  ERROR: ["bad", "failed"],
  UNRESPONSIVE: ["warn", "unresponsive"],
};

export function JobMark({ state }: { state: string }) {
  const [level, words] = states[state] ?? ["info", state.toLowerCase()];
  return (
    <>
      <Mark level={level} /> {words}
    </>
  );
}
