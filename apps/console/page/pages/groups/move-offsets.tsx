// A form that moves the offsets of a group: back, to read records again, or ahead, to skip some. Before anything happens, the plan below the form shows the new
// offset of every partition.
import { useState } from "preact/hooks";
import type { Change, OffsetGoal, Place } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { TimeField } from "../../parts/time-field.tsx";

const hour = 3_600_000;
const goals: readonly [id: string, label: string, goal: OffsetGoal | null][] = [
  ["2h", "2 hours ago", { agoMs: 2 * hour }],
  ["15m", "15 minutes ago", { agoMs: hour / 4 }],
  ["1d", "a day ago", { agoMs: 24 * hour }],
  ["time", "a time …", null],
  ["offset", "an offset …", null],
  ["shift", "a number of offsets back or ahead …", null],
  ["beginning", "the beginning", "beginning"],
  ["end", "the end: skip what waits", "end"],
];

const missing: Readonly<Record<string, string>> = {
  time: "Say to which time.",
  offset: "Enter the offset to read next: an integer of 0 or more.",
  shift: "Enter an integer, such as -100 to read 100 offsets again, or 1 to skip one.",
};

interface MoveOffsetsProps {
  group: string;
  /** The partition and the offset with which the form begins. */
  start?: Place & { readonly offset: number };
  onClose: () => void;
  onDone?: () => void;
}

const nameOf = ({ partition, topic }: Place): string => `${topic}-${partition}`;

function goalOf(id: string, timeMs: number | null, typed: string): OffsetGoal | null {
  // Offsets are shown with commas between the thousands, and get pasted like that.
  const number = /^[+-]?(\d{1,15}|\d{1,3}(,\d{3}){1,4})$/.test(typed) ? Number(typed.replaceAll(",", "")) : null;
  if (id === "time") return timeMs === null ? null : { timeMs };
  if (id === "offset") return number === null || number < 0 ? null : { offset: number };
  if (id === "shift") return number === null ? null : { shift: number };
  return goals.find((one) => one[0] === id)?.[2] ?? null;
}

export function MoveOffsets({ group, start, onClose, onDone }: MoveOffsetsProps) {
  const partitions = useAnswer("api/group", { id: group }).value?.partitions.value ?? (start ? [start] : []);
  const [id, setId] = useState(start === undefined ? "2h" : "offset");
  const [timeMs, setTime] = useState<number | null>(null);
  const [number, setNumber] = useState(String(start?.offset ?? ""));
  const [topics, setTopics] = useState("");
  const [chosen, setChosen] = useState(start === undefined ? "" : nameOf(start));
  const names = topics
    .split(",")
    .map((name) => name.trim())
    .filter(Boolean);
  const place = partitions.find((one) => nameOf(one) === chosen);
  const goal = goalOf(id, timeMs, number.trim());
  const scope =
    place === undefined
      ? { topics: names.length === 0 ? undefined : names }
      : { partitions: [{ topic: place.topic, partition: place.partition }] };
  const isComplete = goal !== null && (chosen === "" || place !== undefined);
  const change: Change | null = !isComplete ? null : { kind: "group.move", group, to: goal, ...scope };
  return (
    <ChangeSheet
      title={`Move the offsets of ${group}`}
      change={change}
      verb="Move"
      onClose={onClose}
      onDone={onDone}
      isWide
      missing={missing[id]}
    >
      <div class="fields two">
        <label class="label">
          <span>To</span>
          <select class="field" autofocus value={id} onChange={(event) => setId(event.currentTarget.value)}>
            {goals.map(([value, label]) => (
              <option key={value} value={value}>
                {label}
              </option>
            ))}
          </select>
        </label>
        {(id === "offset" || id === "shift") && (
          <label class="label">
            <span>{id === "offset" ? "Offset" : "Shift (negative goes back)"}</span>
            <input
              class="field data"
              autocomplete="off"
              value={number}
              onInput={(event) => setNumber(event.currentTarget.value)}
            />
          </label>
        )}
      </div>
      {id === "time" && <TimeField label="Time" onChange={setTime} autoFocus />}
      <div class="fields two">
        <label class="label">
          <span>Partition</span>
          <select class="field" value={chosen} onChange={(event) => setChosen(event.currentTarget.value)}>
            <option value="">all</option>
            {partitions.map(nameOf).map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        {place === undefined && (
          <label class="label">
            <span>Topics</span>
            <input
              class="field"
              placeholder="all that it reads"
              autocomplete="off"
              spellcheck={false}
              value={topics}
              onInput={(event) => setTopics(event.currentTarget.value)}
            />
          </label>
        )}
      </div>
    </ChangeSheet>
  );
}
