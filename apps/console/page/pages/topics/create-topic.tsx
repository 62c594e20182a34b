// A form that creates a topic. For a field that is left empty, the cluster's default applies.
import { useState } from "preact/hooks";
import type { Change } from "../../../contract/index.ts";
import { go } from "../../lib/navigation.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";

const keeps = [
  ["", "as the cluster does"],
  ["3600000", "1 hour"],
  ["86400000", "1 day"],
  ["604800000", "7 days"],
  ["2592000000", "30 days"],
  ["-1", "forever"],
] as const;

export function CreateTopic({ onClose, name: firstName = "" }: { onClose: () => void; name?: string }) {
  const [name, setName] = useState(firstName);
  const [partitions, setPartitions] = useState("");
  const [replicas, setReplicas] = useState("");
  const [kept, setKept] = useState("");
  const [isCompacted, setCompacted] = useState(false);
  const isWhole = (text: string): boolean => /^\d*$/.test(text.trim());
  const settings: Record<string, string> = {};
  if (kept !== "") settings["retention.ms"] = kept;
  if (isCompacted) settings["cleanup.policy"] = "compact";
  const number = (text: string): number | undefined => (text.trim() === "" ? undefined : Number(text));
  const change: Change | null =
    name === "" || !isWhole(partitions) || !isWhole(replicas)
      ? null
      : {
          kind: "topic.create",
          topics: [{ name, partitions: number(partitions), replicas: number(replicas), settings }],
        };
  return (
    <ChangeSheet
      title="Create a topic"
      change={change}
      verb="Create"
      onClose={onClose}
      onDone={() => go(["topics", name])}
      missing="A topic needs a name: letters, digits, dots, underscores and hyphens."
    >
      <label class="label">
        <span>Name</span>
        <input
          class="field data"
          autofocus
          autocomplete="off"
          spellcheck={false}
          maxLength={249}
          value={name}
          onInput={(event) => setName(event.currentTarget.value.trim())}
        />
      </label>
      <div class="fields two">
        <label class="label">
          <span>Partitions</span>
          <input
            class="field"
            inputMode="numeric"
            placeholder="the cluster's default"
            value={partitions}
            aria-invalid={!isWhole(partitions)}
            onInput={(event) => setPartitions(event.currentTarget.value)}
          />
        </label>
        <label class="label">
          <span>Replicas</span>
          <input
            class="field"
            inputMode="numeric"
            placeholder="the cluster's default"
            value={replicas}
            aria-invalid={!isWhole(replicas)}
            onInput={(event) => setReplicas(event.currentTarget.value)}
          />
        </label>
        <label class="label">
          <span>Records are kept</span>
          <select class="field" value={kept} onChange={(event) => setKept(event.currentTarget.value)}>
            {keeps.map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <label class="check bottom-check">
          <input
            type="checkbox"
            checked={isCompacted}
            onChange={(event) => setCompacted(event.currentTarget.checked)}
          />
          Keep only the newest record of each key
        </label>
      </div>
    </ChangeSheet>
  );
}
