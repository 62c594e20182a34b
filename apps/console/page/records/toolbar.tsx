// The toolbar above the records: the filter, where to begin, which partitions, and buttons that copy a link or save a file.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { DownloadRequest } from "../../contract/index.ts";
import { failureOf, post } from "../lib/api.ts";
import { openDialog } from "../lib/dialogs.ts";
import { changeQuery } from "../lib/navigation.ts";
import { timeZone } from "../lib/preferences.ts";
import { useStore } from "../lib/store.ts";
import { shortTime } from "../lib/time.ts";
import { say } from "../parts/announce.tsx";
import { Icon } from "../parts/icons.tsx";
import { Menu } from "../parts/menu.tsx";
import { GoToTime } from "./go-to-time.tsx";
import type { Query } from "./reader.ts";

/** The parameters of the page's address that say where the list begins. All of them are removed before the list is made to begin elsewhere. */
export const noPlace = {
  from: undefined,
  back: undefined,
  at: undefined,
  offset: undefined,
  stopped: undefined,
  follow: undefined,
  open: undefined,
};

export const goToTime = (): void =>
  openDialog((close) => (
    <GoToTime
      onClose={close}
      onGo={(atMs, isBack) =>
        changeQuery({ ...noPlace, from: new Date(atMs).toISOString(), back: isBack || undefined })
      }
    />
  ));

interface ToolbarProps {
  query: Query;
  address: Readonly<Record<string, string>>;
  copyLink: () => void;
  /** More controls, which stand before those for links and files. */
  children?: ComponentChildren;
}

export function Toolbar({ query, address, copyLink, children }: ToolbarProps) {
  const zone = useStore(timeZone);
  const { from } = query;
  const begins = address.at
    ? "A shared view"
    : from === undefined || from === "newest"
      ? "Newest first"
      : from === "oldest"
        ? "From the beginning"
        : "timeMs" in from
          ? `${shortTime(from.timeMs, zone)}${query.back ? ", back" : ", on"}`
          : `Offset ${from.offset}${query.back ? ", back" : ", on"}`;
  return (
    <div class="toolbar">
      <CommitField
        className="filter"
        label="Filter records"
        placeholder="Text, or value.total > 100"
        value={address.q ?? ""}
        onCommit={(q) => changeQuery({ q, as: undefined, at: undefined, stopped: undefined, open: undefined })}
        isFilter
      />
      <Menu
        label="Where the list begins"
        items={[
          { label: "Newest first", hint: "n", act: () => changeQuery(noPlace) },
          { label: "From the beginning", hint: "b", act: () => changeQuery({ ...noPlace, from: "oldest" }) },
          { label: "Go to a time…", hint: "t", act: goToTime },
          {
            label: "Show the ends of transactions",
            isChosen: address.marks !== undefined,
            startsPart: true,
            act: () => changeQuery({ marks: address.marks === undefined ? true : undefined }),
          },
        ]}
      >
        {begins} <Icon name="down" />
      </Menu>
      <CommitField
        className="partitions"
        label="Partitions"
        placeholder="All partitions"
        value={address.p ?? ""}
        onCommit={(p) => changeQuery({ p, at: undefined, stopped: undefined, open: undefined })}
      />
      <span class="row push">
        {children}
        <button type="button" class="button quiet" title="Copy a link to these records (y)" onClick={copyLink}>
          <Icon name="link" /> <span class="words">Copy link</span>
        </button>
        <Menu
          look="quiet"
          side="belowEnd"
          items={[
            {
              label: "JSON Lines",
              hint: "Loses nothing; blum produce takes it back",
              act: () => void download(query, "jsonl"),
            },
            { label: "CSV", hint: "For a spreadsheet", act: () => void download(query, "csv") },
          ]}
        >
          <Icon name="download" /> <span class="words">Download</span>
        </Menu>
      </span>
    </div>
  );
}

async function download({ isSearch: _, ...query }: Query, format: DownloadRequest["format"]): Promise<void> {
  try {
    const { path, fileName } = await post("api/downloads", { ...query, format });
    const link = document.createElement("a");
    link.href = path;
    link.download = fileName;
    link.click();
  } catch (error) {
    say(failureOf(error).message);
  }
}

interface CommitFieldProps {
  label: string;
  placeholder: string;
  value: string;
  onCommit: (value: string) => void;
  className: string;
  /** Whether the key `/` moves the focus to this field. */
  isFilter?: boolean;
}

/** A text field that takes effect when the user presses Enter or leaves it. */
function CommitField({ label, placeholder, value, onCommit, className, isFilter }: CommitFieldProps) {
  const [text, setText] = useState(value);
  useEffect(() => setText(value), [value]);
  const commit = (): void => {
    if (text.trim() !== value) onCommit(text.trim());
  };
  return (
    <input
      type="search"
      class={`field ${className}`}
      aria-label={label}
      placeholder={placeholder}
      data-filter={isFilter}
      autocomplete="off"
      spellcheck={false}
      value={text}
      onInput={(event) => setText(event.currentTarget.value)}
      onBlur={commit}
      onKeyDown={(event) => {
        if (event.key === "Enter") commit();
        if (event.key !== "Escape") return;
        event.preventDefault();
        setText(value);
        event.currentTarget.blur();
      }}
    />
  );
}
