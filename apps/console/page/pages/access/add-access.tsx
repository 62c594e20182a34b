// A form that adds an ACL entry, which allows or denies something.
import { useState } from "preact/hooks";
import type { AccessEntry, AccessPage } from "../../../contract/index.ts";
import { topicList } from "../../lib/lists.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Combobox } from "../../parts/combobox.tsx";

const types: readonly AccessEntry["resourceType"][] = [
  "topic",
  "group",
  "cluster",
  "transactional-id",
  "delegation-token",
  "user",
];
const operations = [
  "read",
  "write",
  "create",
  "delete",
  "alter",
  "describe",
  "describe-configs",
  "alter-configs",
  "cluster-action",
  "idempotent-write",
  "all",
];

const examples: Readonly<Record<string, string>> = {
  table: "lake.orders",
  "mqtt-topic": "devices/{user}/#",
  file: "/data/orders.csv",
  host: "db:5432",
};

interface AddAccessProps {
  platformOperations: AccessPage["platformOperations"];
  onClose: () => void;
  onDone: () => void;
}

export function AddAccess({ platformOperations, onClose, onDone }: AddAccessProps) {
  const [entry, setEntry] = useState<AccessEntry>({
    resourceType: "topic",
    resourceName: "",
    patternType: "literal",
    principal: "User:",
    host: "*",
    operation: "read",
    permission: "allow",
  });
  const operationsOf = (type: string): readonly string[] => platformOperations[type]?.concat("all") ?? operations;
  const change = (part: Partial<AccessEntry>): void => {
    const next = { ...entry, ...part };
    const known = operationsOf(next.resourceType);
    setEntry(known.includes(next.operation) ? next : { ...next, operation: known[0]! });
  };
  const isCluster = entry.resourceType === "cluster";
  const isReady = /^[^:]+:.+$/.test(entry.principal) && (isCluster || entry.resourceName !== "");
  const whole = isCluster ? { ...entry, resourceName: "kafka-cluster", patternType: "literal" as const } : entry;
  return (
    <ChangeSheet
      title="Allow or deny"
      change={isReady ? { kind: "access.add", entries: [whole] } : null}
      verb={entry.permission === "allow" ? "Allow" : "Deny"}
      onClose={onClose}
      onDone={onDone}
      missing="Say who, such as User:ann, and with what."
    >
      <div class="fields two">
        <label class="label">
          <span>Who</span>
          <input
            class="field"
            autofocus
            value={entry.principal}
            onInput={(event) => change({ principal: event.currentTarget.value.trim() })}
          />
        </label>
        <label class="label">
          <span>is</span>
          <select
            class="field"
            value={entry.permission}
            onChange={(event) => change({ permission: event.currentTarget.value as AccessEntry["permission"] })}
          >
            <option value="allow">allowed to</option>
            <option value="deny">denied to</option>
          </select>
        </label>
        <label class="label">
          <span>do</span>
          <select
            class="field"
            value={entry.operation}
            onChange={(event) => change({ operation: event.currentTarget.value })}
          >
            {operationsOf(entry.resourceType).map((operation) => (
              <option key={operation}>{operation}</option>
            ))}
          </select>
        </label>
        <label class="label">
          <span>with a</span>
          <select
            class="field"
            value={entry.resourceType}
            onChange={(event) => change({ resourceType: event.currentTarget.value as AccessEntry["resourceType"] })}
          >
            {[...types, ...Object.keys(platformOperations)].map((type) => (
              <option key={type}>{type}</option>
            ))}
          </select>
        </label>
        {!isCluster && (
          <>
            <Combobox
              label="named"
              value={entry.resourceName}
              onChange={(resourceName) => change({ resourceName: resourceName.trim() })}
              suggestions={entry.resourceType === "topic" ? (topicList.get().rows ?? []).map((row) => row.name) : []}
              placeholder={`${examples[entry.resourceType] ?? "orders"}, or * for all`}
            />
            <label class="check bottom-check">
              <input
                type="checkbox"
                checked={entry.patternType === "prefixed"}
                onChange={(event) => change({ patternType: event.currentTarget.checked ? "prefixed" : "literal" })}
              />
              and all names that begin so
            </label>
          </>
        )}
      </div>
    </ChangeSheet>
  );
}
