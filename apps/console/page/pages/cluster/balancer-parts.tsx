// What the balancer says on the tab of moves: its mode, drains and obstacles, and its planned and finished moves.
import type { BalancerMove, MovesPage } from "../../../contract/index.ts";
import { serviceNow } from "../../lib/api.ts";
import { bytes, count, many } from "../../lib/numbers.ts";
import { duration } from "../../lib/time.ts";
import { Mark, Notice } from "../../parts/notice.tsx";
import { sentence, Words } from "../../parts/words.tsx";

const presenceTexts = {
  absent: "This cluster has no balancer. `blum cluster balance` shows what one would move.",
  hidden: "The balancer's reasons and plans need permission to read the topic `_balancer` and to describe its group.",
  stopped: "The balancer is not running.",
  running: "The balancer is starting.",
} as const;

function modeText({ balancer, status }: MovesPage): string {
  if (status === null) return presenceTexts[balancer];
  const { mode, throttleBytesPerSecond: throttle } = status;
  const speed = throttle === null ? "" : `, throttled to ${bytes(throttle)}/s for each broker`;
  const hint = mode === "advise" || mode === "off" ? " `blum balancer set mode=full` lets it move replicas." : "";
  return `The balancer runs in mode \`${mode}\`${speed}.${hint}`;
}

export function BalancerNotes({ page }: { page: MovesPage }) {
  const { obstacleCount = 0, obstacles = [] } = page.status ?? {};
  return (
    <div class="stack tight">
      <p class="muted">
        <Words text={modeText(page)} />
      </p>
      {page.drains.map(({ brokerId, paths }) => (
        <Notice key={brokerId} level="info">
          Drained: broker {brokerId}
          {paths !== null && `, ${paths.join(", ")}`}. Replicas leave it, and it gets no new ones.
        </Notice>
      ))}
      {obstacles.map(({ reason }) => (
        <Notice key={reason} level="warn">
          <Words text={sentence(reason)} />
        </Notice>
      ))}
      {obstacleCount > obstacles.length && <p class="muted">and {count(obstacleCount - obstacles.length)} more</p>}
    </div>
  );
}

export function BalancerMoves({ page: { finished, status } }: { page: MovesPage }) {
  return (
    <>
      {status !== null && status.plannedCount > 0 && (
        <>
          <h2>
            {status.mode === "advise" ? "Advised" : "Planned"}: {many(status.plannedCount, "move")},{" "}
            {bytes(status.plannedBytes)}
          </h2>
          <ul class="lines boxed">
            {status.planned.map((move, at) => (
              <li key={at}>
                <MoveText move={move} />
              </li>
            ))}
            {status.plannedCount > status.planned.length && (
              <li class="muted">and {count(status.plannedCount - status.planned.length)} more</li>
            )}
          </ul>
        </>
      )}
      {finished.length > 0 && (
        <>
          <h2>Finished</h2>
          <ul class="lines boxed">
            {finished.map((move) => (
              <li key={move.number}>
                <Mark level={move.failure === null ? "ok" : "warn"} />
                <MoveText move={move} failure={move.failure} />
                <span class="muted">{duration(Math.max(0, serviceNow() - move.endedMs))} ago</span>
              </li>
            ))}
          </ul>
        </>
      )}
    </>
  );
}

export const directoriesText = (directories: BalancerMove["directories"]): string =>
  directories.map(({ brokerId, path }) => `to ${path} on broker ${brokerId}`).join(", ");

function MoveText({ failure = null, move }: { move: BalancerMove; failure?: string | null }) {
  const way = [
    `${move.from.join(", ")} → ${move.replicas.join(", ")}`,
    directoriesText(move.directories),
    bytes(move.bytes),
  ];
  return (
    <span class="grow">
      {move.topic}-{move.partition} <span class="muted">· {way.filter(Boolean).join(" · ")}</span>
      <span class="muted block">
        {sentence(move.reason)}
        {failure !== null && `; given up: ${failure}`}
      </span>
    </span>
  );
}
