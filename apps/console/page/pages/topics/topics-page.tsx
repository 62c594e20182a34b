// The page with all topics. The service sends the whole list once, and the page filters and sorts it. Rows do not move by themselves: when a figure by which
// they are sorted changes, they keep their order until the user sorts them again.
import { useMemo, useState } from "preact/hooks";
import type { TopicRow } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { useHeldOrder } from "../../lib/held-order.ts";
import { useKeys } from "../../lib/keys.ts";
import { topicList, useList } from "../../lib/lists.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { count } from "../../lib/numbers.ts";
import { starred, starredTopics } from "../../lib/preferences.ts";
import { session } from "../../lib/session.ts";
import { useStore } from "../../lib/store.ts";
import { Button } from "../../parts/button.tsx";
import { Command } from "../../parts/copy.tsx";
import { Empty, FailureNotice, Waiting } from "../../parts/notice.tsx";
import { OrderNote } from "../../parts/order-note.tsx";
import { type Sort, Table } from "../../parts/table.tsx";
import { Gaps } from "../../parts/topic-users.tsx";
import { CreateTopic } from "./create-topic.tsx";
import { DeleteTopics } from "./delete-topics.tsx";
import { topicColumns } from "./topic-columns.tsx";
import { filterTopics } from "./topic-filter.ts";

const sortValues: Record<string, (row: TopicRow) => number | string> = {
  name: (row) => row.name.toLowerCase(),
  partitions: (row) => row.partitions,
  records: (row) => row.offsets ?? -1,
  rate: (row) => row.rate ?? -1,
  size: (row) => row.bytes ?? -1,
  last: (row) => row.lastWrittenMs ?? -1,
  readers: (row) => row.userCount ?? -1,
};
const isLive = (by: string): boolean => ["records", "rate", "size", "last", "readers"].includes(by);

const noRows: readonly TopicRow[] = [];

export function TopicsPage() {
  const list = useList(topicList);
  const { query } = useStore(address);
  const { value } = useStore(session);
  const stars = useStore(starred);
  const sort = readSort(query.sort);
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const starredNames = starredTopics();
  const order = useHeldOrder(
    list.rows ?? noRows,
    {
      nameOf: (row) => row.name,
      figureOf: sortValues[sort.by]!,
      isDown: sort.isDown,
      isFirst: ({ name }) => starredNames.has(name),
    },
    { by: `${sort.by} ${sort.isDown} ${stars}`, isLive: isLive(sort.by), isFilling: list.isFilling },
  );
  const { rows, internalHidden } = useMemo(() => filterTopics(order.rows, query.q ?? ""), [order.rows, query.q]);
  const create = (): void => openDialog((close) => <CreateTopic onClose={close} />);

  const select = (name: string): void => {
    const next = new Set(selected);
    if (!next.delete(name)) next.add(name);
    setSelected(next);
  };
  useKeys({
    x: () => {
      const row = (document.activeElement as HTMLElement | null)?.closest<HTMLElement>("[data-row]");
      const name = rows[Number(row?.dataset.row ?? -1)]?.name;
      if (name === undefined) return false;
      select(name);
    },
    Escape: () => {
      if (selected.size === 0) return false;
      setSelected(new Set());
    },
  });
  const chosen = (list.rows ?? []).filter((row) => selected.has(row.name));

  return (
    <>
      <header class="page-head">
        <h1>Topics</h1>
        <span class="facts" role="status">
          {list.rows !== undefined && `${count(rows.length)} shown`}
          {internalHidden > 0 && (
            <>
              , {count(internalHidden)} internal hidden{" "}
              <button type="button" class="link" onClick={() => changeQuery({ q: "internal" })}>
                show
              </button>
            </>
          )}
          {list.mayHaveMore && ", there may be more that you may not see"}
        </span>
        <span class="actions">
          <Button look="main" permission={value?.can.createTopic} onClick={create}>
            Create topic…
          </Button>
        </span>
      </header>
      <div class="toolbar">
        <input
          type="search"
          class="field filter"
          data-filter
          aria-label="Filter topics"
          placeholder="Name, or: size>10GB  unused  behind  group:billing"
          autocomplete="off"
          spellcheck={false}
          value={query.q ?? ""}
          onInput={(event) => changeQuery({ q: event.currentTarget.value }, true)}
        />
        <OrderNote order={order} />
        {selected.size > 0 && (
          <span class="row push">
            {count(selected.size)} selected
            {selected.size > 1 && (
              <a class="button" href={formatAddress(["compare"], { topics: [...selected].sort().join(",") })}>
                Compare
              </a>
            )}
            <Button
              onClick={() =>
                openDialog((close) => (
                  <DeleteTopics
                    topics={chosen.map(({ name, id }) => ({ name, id }))}
                    onClose={close}
                    onDone={() => setSelected(new Set())}
                  />
                ))
              }
            >
              Delete…
            </Button>
            <button type="button" class="button quiet" onClick={() => setSelected(new Set())}>
              Clear
            </button>
          </span>
        )}
      </div>
      {list.failure !== null && <FailureNotice failure={list.failure} retry={() => void topicList.refresh()} />}
      <div class="list-notice">
        <Gaps gaps={list.errors.filter(({ fields }) => fields.includes("users"))} />
      </div>
      {list.rows === undefined && list.failure === null && <Waiting lines={8} />}
      {list.rows !== undefined && rows.length > 0 && (
        <Table
          caption="Topics"
          columns={topicColumns(stars, selected, select)}
          rows={rows}
          keyOf={(row) => row.name}
          sort={sort}
          onSort={(next) => changeQuery({ sort: `${next.isDown ? "-" : ""}${next.by}` }, true)}
          isSelected={(row) => selected.has(row.name)}
        />
      )}
      {list.rows !== undefined && rows.length === 0 && (
        <Nothing hasFilter={Boolean(query.q)} internalHidden={internalHidden} create={create} />
      )}
    </>
  );
}

function Nothing({
  hasFilter,
  internalHidden,
  create,
}: {
  hasFilter: boolean;
  internalHidden: number;
  create: () => void;
}) {
  const { value } = useStore(session);
  if (hasFilter)
    return (
      <Empty
        title="No topic fits the filter"
        action={
          <button type="button" class="button" onClick={() => changeQuery({ q: undefined })}>
            Clear filter
          </button>
        }
      >
        {internalHidden > 0 ? `${internalHidden} internal topics fit: add the word internal.` : undefined}
      </Empty>
    );
  return (
    <Empty
      title="No topics yet"
      action={
        <Button look="main" permission={value?.can.createTopic} onClick={create}>
          Create topic…
        </Button>
      }
    >
      A topic is where programs write records, and others read them.
      <Command text="blum topic create orders --partitions 3" />
    </Empty>
  );
}

function readSort(text: string | undefined): Sort {
  const isDown = text?.startsWith("-") ?? false;
  const by = (isDown ? text?.slice(1) : text) || "name";
  return { by: by in sortValues ? by : "name", isDown };
}
