// The tab with the replicas that are being moved to other brokers.

import type { MovesPage } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { bytes } from "../../lib/numbers.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Meter } from "../../parts/charts.tsx";
import { Empty, FailureNotice, Waiting } from "../../parts/notice.tsx";
import { sentence } from "../../parts/words.tsx";
import { BalancerMoves, BalancerNotes, directoriesText } from "./balancer-parts.tsx";
import { MoveReplicas } from "./move-replicas.tsx";

type Move = MovesPage["moves"][number];

export function MovesTab() {
  const { value, failure, reload } = useAnswer("api/moves", {}, 2000);
  const isEmpty = value?.moves.length === 0 && value.finished.length === 0 && !value.status?.plannedCount;
  const start = (
    <button
      type="button"
      class="button"
      onClick={() => openDialog((close) => <MoveReplicas onClose={close} onDone={reload} />)}
    >
      Move replicas…
    </button>
  );
  return (
    <>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={3} />}
      {value !== undefined && <BalancerNotes page={value} />}
      {isEmpty && (
        <Empty title="No replica moves" action={start}>
          Replicas move when partitions get other brokers. Their progress stands here.
        </Empty>
      )}
      {value !== undefined && !isEmpty && (
        <>
          <h2>Running</h2>
          <ul class="lines boxed">
            {value.moves.length === 0 && <li class="muted">No replica moves now.</li>}
            {value.moves.map((move) => (
              <MoveLine
                key={`${move.topic}-${move.partition}`}
                move={move}
                isHidden={value.balancer === "hidden"}
                reload={reload}
              />
            ))}
          </ul>
          <div>{start}</div>
          <BalancerMoves page={value} />
        </>
      )}
    </>
  );
}

function MoveLine({ isHidden, move, reload }: { isHidden: boolean; move: Move; reload: () => void }) {
  const name = `${move.topic}-${move.partition}`;
  const { doneBytes, totalBytes } = move;
  const isReassigned = move.adding.length + move.removing.length > 0;
  const way = [
    move.adding.length > 0 && `to ${move.adding.join(", ")}`,
    move.removing.length > 0 && `from ${move.removing.join(", ")}`,
    directoriesText(move.directories),
  ];
  const cancel = (): void =>
    openDialog((close) => (
      <ChangeSheet
        title={`Cancel the move of ${name}`}
        change={{ kind: "replicas.move", moves: [{ topic: move.topic, partition: move.partition, replicas: null }] }}
        verb="Cancel the move"
        onClose={close}
        onDone={reload}
      />
    ));
  return (
    <li>
      <span class="grow">
        {name} <span class="muted">· {way.filter(Boolean).join(", ")}</span>
        {!isHidden && <span class="muted block">{sentence(move.reason ?? "an operator's reassignment")}</span>}
        {move.stuck !== null && <span class="bad block">Stuck: {move.stuck}</span>}
      </span>
      {doneBytes !== null && totalBytes !== null && totalBytes > 0 && (
        <span class="grow">
          <Meter share={doneBytes / totalBytes} label={`${name}, copied`} />
          <span class="muted small">
            {bytes(doneBytes)} of {bytes(totalBytes)}
          </span>
        </span>
      )}
      {isReassigned && (
        <button type="button" class="button quiet small" onClick={cancel}>
          Cancel
        </button>
      )}
    </li>
  );
}
