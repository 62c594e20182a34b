// The streams and tables beside the editor. A click writes a name at the cursor.
import { useState } from "preact/hooks";
import type { SqlNames } from "../../../contract/index.ts";
import type { Answer } from "../../lib/answer.ts";
import { count } from "../../lib/numbers.ts";
import { Waiting } from "../../parts/notice.tsx";

const shownMax = 50;
const unfilteredMax = 6;

export function SourceList({
  names,
  onChoose,
  title,
}: {
  title: string;
  names: Answer<SqlNames>;
  onChoose: (name: string) => void;
}) {
  const [filter, setFilter] = useState("");
  const all = names.value?.sources ?? [];
  const found = all.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()));
  return (
    <section class="card sources" aria-label={title}>
      <h2>{title}</h2>
      {(all.length > unfilteredMax || filter !== "") && (
        <input
          class="field"
          type="search"
          aria-label="Filter names"
          placeholder="Filter"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
      )}
      {names.value === undefined && names.failure === null && <Waiting lines={2} />}
      {names.failure !== null && <p class="muted">They cannot be listed: {names.failure.message}</p>}
      {names.value !== undefined && found.length === 0 && <p class="muted">There are none.</p>}
      <ul>
        {found.slice(0, shownMax).map(({ columns, kind, name }) => (
          <li key={name} class="row">
            <button
              type="button"
              class="link data cut"
              title={columns.join(", ") || name}
              onClick={() => onChoose(name)}
            >
              {name}
            </button>
            <span class="muted small push">{kind}</span>
          </li>
        ))}
      </ul>
      {found.length > shownMax && <p class="muted">{count(found.length - shownMax)} more</p>}
    </section>
  );
}
