// Forms for the smaller changes of a topic: adding partitions and deleting records.
import { useState } from "preact/hooks";
import type { Change, TopicIdentity } from "../../../contract/index.ts";
import { many } from "../../lib/numbers.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";

export function AddPartitions({ topic, now, onClose }: { topic: TopicIdentity; now: number; onClose: () => void }) {
  const [text, setText] = useState(String(now + 1));
  const total = /^\d+$/.test(text.trim()) ? Number(text) : null;
  const change: Change | null =
    total === null || total <= now ? null : { kind: "topic.addPartitions", topic, count: total };
  return (
    <ChangeSheet
      title={`Add partitions to ${topic.name}`}
      change={change}
      verb="Add"
      onClose={onClose}
      missing={`It has ${many(now, "partition")}. Partitions cannot be removed, so the new number has to be larger.`}
    >
      <label class="label">
        <span>Partitions in all</span>
        <input
          class="field"
          inputMode="numeric"
          autofocus
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
    </ChangeSheet>
  );
}

export function EmptyTopic({
  topic,
  partitions,
  onClose,
}: {
  topic: TopicIdentity;
  partitions: number;
  onClose: () => void;
}) {
  const before = Array.from({ length: partitions }, (_, partition) => ({ partition, offset: null }));
  return (
    <ChangeSheet
      title={`Delete all records of ${topic.name}`}
      change={{ kind: "records.delete", topic, before }}
      verb="Delete records"
      onClose={onClose}
    />
  );
}
