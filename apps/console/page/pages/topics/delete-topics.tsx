// Deletes topics by their ids. A topic that was created again under the same name has another id and stays.
import type { TopicIdentity } from "../../../contract/index.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";

interface DeleteTopicsProps {
  topics: readonly TopicIdentity[];
  onClose: () => void;
  onDone?: () => void;
}

export function DeleteTopics({ topics, onClose, onDone }: DeleteTopicsProps) {
  return (
    <ChangeSheet
      title={topics.length === 1 ? `Delete ${topics[0]?.name}` : `Delete ${topics.length} topics`}
      change={{ kind: "topic.delete", topics }}
      verb="Delete"
      onClose={onClose}
      onDone={onDone}
    />
  );
}
