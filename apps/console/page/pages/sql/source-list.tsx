// The streams and tables beside the editor, each of which opens to its columns. A click writes a name at the cursor.
import { useState } from "preact/hooks";
import { count } from "../../lib/numbers.ts";
import { Waiting } from "../../parts/notice.tsx";
import type { Names } from "./use-names.ts";

const shownMax = 50;
const unfilteredMax = 6;

export function SourceList({
  names,
  onChoose,
  title,
}: {
  title: string;
  names: Names;
  onChoose: (name: string) => void;
}) {
  const [filter, setFilter] = useState("");
  const [opened, setOpened] = useState<string | null>(null);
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
          <li key={name}>
            <div class="row">
              <button
                type="button"
                class="link unfold"
                aria-label={`Columns of ${name}`}
                aria-expanded={opened === name}
                onClick={() => {
                  setOpened(opened === name ? null : name);
                  names.describe(name);
                }}
              />
              <button type="button" class="link data cut" title={name} onClick={() => onChoose(name)}>
                {name}
              </button>
              <span class="muted small push">{kind}</span>
            </div>
            {opened === name && (
              <div class="columns">
                {columns.map((column) => (
                  <button key={column} type="button" class="link data cut" onClick={() => onChoose(column)}>
                    {column}
                  </button>
                ))}
                {columns.length === 0 && <p class="muted small">{names.whyNoColumns(name) ?? "Reading …"}</p>}
              </div>
            )}
          </li>
        ))}
      </ul>
      {found.length > shownMax && <p class="muted">{count(found.length - shownMax)} more</p>}
    </section>
  );
}
