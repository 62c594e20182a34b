// What SET and DEFINE have said in ksqlDB's dialect. It lasts until the browser's tab is reloaded or closed, and is not
// stored, since values may be passwords.
import type { KsqlSession } from "../../../contract/index.ts";
import { createStore, useStore } from "../../lib/store.ts";

export const ksqlSession = createStore<KsqlSession>({ properties: {}, variables: {} });

/** Null removes the name. */
function change(part: keyof KsqlSession, name: string, value: string | null): void {
  const { [name]: _, ...others } = ksqlSession.get()[part];
  ksqlSession.set({ ...ksqlSession.get(), [part]: value === null ? others : { ...others, [name]: value } });
}

const offsetReset = "auto.offset.reset";

export function FromOldest() {
  const { properties } = useStore(ksqlSession);
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={properties[offsetReset]?.toLowerCase() === "earliest"}
        onChange={(event) => change("properties", offsetReset, event.currentTarget.checked ? "earliest" : null)}
      />
      Start with the oldest records
    </label>
  );
}

export function SessionValues() {
  const session = useStore(ksqlSession);
  const values = (["properties", "variables"] as const).flatMap((part) =>
    Object.entries(session[part]).map(([name, value]) => {
      const text = part === "properties" ? `SET '${name}' = '${value}'` : `DEFINE ${name} = '${value}'`;
      return (
        <li key={text} class="row">
          <code class="cut" title={text}>
            {text}
          </code>
          <button
            type="button"
            class="button quiet small"
            aria-label={`Remove ${name}`}
            onClick={() => change(part, name, null)}
          >
            Remove
          </button>
        </li>
      );
    }),
  );
  return values.length === 0 ? null : (
    <ul class="row wrap muted" aria-label="Session">
      {values}
    </ul>
  );
}
