// The command palette: finds every topic, group and other name, and carries out commands. It sends no requests to find them, since the page already has the
// names.

import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAnswer } from "../lib/answer.ts";
import { openDialog } from "../lib/dialogs.ts";
import { connectorList, groupList, subjectList, topicList, useList } from "../lib/lists.ts";
import { address, go } from "../lib/navigation.ts";
import { recentPages, theme } from "../lib/preferences.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { ActOnConnector } from "../pages/connectors/act-on-connector.tsx";
import { MoveOffsets } from "../pages/groups/move-offsets.tsx";
import { CreateTopic } from "../pages/topics/create-topic.tsx";
import { DeleteTopics } from "../pages/topics/delete-topics.tsx";
import { subjectHref } from "../parts/topic-users.tsx";
import { sentence } from "../parts/words.tsx";
import { SendRecord } from "../records/send-record.tsx";
import { KeysHelp } from "./help.tsx";
import { hrefOfPage, linksFor } from "./pages.ts";
import { type Entry, entriesFor, standing, type Verb } from "./palette-entries.ts";
import { ZoneDialog } from "./zone.tsx";

let isOpen = false;

export function openPalette(): void {
  if (isOpen) return;
  openDialog((close) => <Palette onClose={close} />);
}

const actions: Record<Verb, (name: string) => void> = {
  follow: (name) => go(["topics", name], { follow: true }),
  send: (name) => openDialog((close) => <SendRecord topic={name} onClose={close} />),
  createTopic: () => openDialog((close) => <CreateTopic onClose={close} />),
  deleteTopic: (name) => {
    const id = topicList.get().rows?.find((row) => row.name === name)?.id;
    if (id !== undefined) openDialog((close) => <DeleteTopics topics={[{ name, id }]} onClose={close} />);
  },
  whoCan: (name) => go(["access"], { what: `topic:${name}` }),
  restart: (name) => openDialog((close) => <ActOnConnector name={name} action="restart" onClose={close} />),
  pause: (name) => openDialog((close) => <ActOnConnector name={name} action="pause" onClose={close} />),
  moveOffsets: (name) => openDialog((close) => <MoveOffsets group={name} onClose={close} />),
  keys: () => openDialog((close) => <KeysHelp onClose={close} />),
  zone: () => openDialog((close) => <ZoneDialog onClose={close} />),
  theme: () => {
    const isDark =
      theme.get() === "dark" || (theme.get() === "system" && matchMedia("(prefers-color-scheme: dark)").matches);
    theme.set(isDark ? "light" : "dark");
  },
};

function Palette({ onClose }: { onClose: () => void }) {
  const [text, setText] = useState("");
  const [at, setAt] = useState(0);
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  const { value } = useStore(session);
  const pages = linksFor(value).map((page) => ({ name: page.name, href: hrefOfPage(page) }));
  const topics = useList(topicList).rows ?? [];
  const groups = useList(groupList).rows ?? [];
  const { path } = useStore(address);
  const openTopic = path[0] === "topics" ? path[1] : undefined;
  const needs = useAnswer("api/overview", {}).value?.needs.value ?? [];
  const names = {
    openTopic,
    topics,
    groups,
    pages,
    subjects: subjectList.get().rows ?? [],
    connectors: connectorList.get().rows ?? [],
  };
  const matching = standing.filter((entry) => entry.label.toLowerCase().includes(text.trim().toLowerCase()));
  const found = entriesFor(text, names);
  const entries: readonly Entry[] =
    text.trim() === ""
      ? [
          ...needs.flatMap(({ about, text: words }) =>
            about === null
              ? []
              : [{ id: `need ${words}`, part: "Needs you", label: sentence(words), href: subjectHref(about) }],
          ),
          ...recentPages().map(({ title, hash }) => ({
            id: `recent ${hash}`,
            part: "Opened lately",
            label: title,
            href: hash,
          })),
          ...pages.map(({ name, href }) => ({ id: `page ${name}`, part: "Pages", label: name, href })),
          ...standing,
        ]
      : [...found.slice(0, -1), ...matching, ...found.slice(-1)];

  useLayoutEffect(() => {
    isOpen = true;
    const before = document.activeElement;
    dialog.current?.showModal();
    return () => {
      isOpen = false;
      dialog.current?.close();
      if (before instanceof HTMLElement && before.isConnected) before.focus();
    };
  }, []);
  const choose = (entry: Entry | undefined): void => {
    if (entry === undefined) return;
    onClose();
    if (entry.href !== undefined) location.hash = entry.href;
    else if (entry.act !== undefined) actions[entry.act.verb](entry.act.name);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      const next = (at + (event.key === "ArrowDown" ? 1 : -1) + entries.length) % Math.max(1, entries.length);
      setAt(next);
      document.getElementById(`${id}-${next}`)?.scrollIntoView({ block: "nearest" });
    } else if (event.key === "Enter") {
      event.preventDefault();
      choose(entries[at]);
    }
  };
  return (
    <dialog
      ref={dialog}
      class="palette"
      aria-label="Search, or say what to do"
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      onMouseDown={(event) => event.target === dialog.current && onClose()}
    >
      <input
        class="field"
        role="combobox"
        aria-expanded="true"
        aria-controls={`${id}-list`}
        aria-activedescendant={entries.length > 0 ? `${id}-${at}` : undefined}
        aria-label="Search, or say what to do"
        placeholder="A topic, a group, an order's number, follow orders …"
        autocomplete="off"
        spellcheck={false}
        autofocus
        value={text}
        onInput={(event) => {
          setText(event.currentTarget.value);
          setAt(0);
        }}
        onKeyDown={onKeyDown}
      />
      <div id={`${id}-list`} role="listbox" aria-label="Results" class="options">
        {entries.map((entry, index) => (
          <div key={entry.id} role="presentation">
            {entries[index - 1]?.part !== entry.part && (
              <div class="part" aria-hidden="true">
                {entry.part}
              </div>
            )}
            {/* biome-ignore lint/a11y/useKeyWithClickEvents: the field above has the focus and its keys */}
            <div
              id={`${id}-${index}`}
              role="option"
              tabIndex={-1}
              aria-selected={index === at}
              onMouseMove={() => setAt(index)}
              onClick={() => choose(entry)}
            >
              <span class="cut grow">{entry.label}</span>
              {entry.detail !== undefined && <kbd>{entry.detail}</kbd>}
            </div>
          </div>
        ))}
      </div>
    </dialog>
  );
}
