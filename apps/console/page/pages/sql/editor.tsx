// The editor for SQL: the browser's own text area, with its text transparent, over a coloured copy of that text.
import type { RefObject } from "preact";
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Failure, SqlDialect, SqlNames } from "../../../contract/index.ts";
import { placeBeside } from "../../parts/floating.ts";
import { dialects } from "./dialects.ts";
import { type Completion, completionsOf, type Piece, pieceAt, piecesOf } from "./editor-text.ts";

interface EditorProps {
  field: RefObject<HTMLTextAreaElement | null>;
  dialect: SqlDialect;
  text: string;
  names: SqlNames;
  /** The place of a mistake, which is underlined. */
  mistake: Failure["at"];
  onChange: (text: string) => void;
  onRun: () => void;
}

/** Replaces the selection, or the given range. Unlike a new value, this can be undone with Ctrl Z. */
export function insertText(field: HTMLTextAreaElement, text: string, range?: Piece): void {
  field.focus();
  if (range !== undefined) field.setSelectionRange(range.start, range.start + range.text.length);
  document.execCommand("insertText", false, text);
}

export function Editor({ dialect, field, mistake, names, onChange, onRun, text }: EditorProps) {
  const id = useId();
  const { example, keywords } = dialects[dialect];
  const pieces = useMemo(() => piecesOf(text, keywords), [text, keywords]);
  // `cursor` is where the word ends that is being completed. `chosen` is -1 until an arrow key is pressed.
  const [open, setOpen] = useState<{ cursor: number; chosen: number } | null>(null);
  const typed = pieces.find(
    ({ kind, start, text: own }) => start + own.length === open?.cursor && (kind === "name" || kind === "keyword"),
  );
  const found = typed === undefined ? [] : completionsOf(typed, pieces, keywords, names);
  const chosen = Math.max(0, open?.chosen ?? 0);
  const wrong = mistake && pieceAt(pieces, text, mistake);
  const complete = ({ text: word }: Completion): void => {
    insertText(field.current!, word, typed);
    setOpen(null);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const { ctrlKey, key, metaKey, shiftKey } = event;
    const step = key === "ArrowDown" ? 1 : key === "ArrowUp" ? found.length - 1 : null;
    if (key === "Enter" && (ctrlKey || metaKey)) {
      setOpen(null);
      onRun();
    } else if (key === " " && ctrlKey) setOpen({ cursor: field.current!.selectionEnd, chosen: 0 });
    else if (open === null || found.length === 0) return;
    else if (step !== null) setOpen({ ...open, chosen: (chosen + step) % found.length });
    else if ((key === "Tab" && !shiftKey) || (key === "Enter" && open.chosen >= 0)) complete(found[chosen]!);
    else return key.length > 1 ? setOpen(null) : undefined;
    event.preventDefault();
  };
  return (
    <div class="field editor">
      <pre aria-hidden="true">
        {pieces.map((piece) => (
          <Coloured
            key={piece.start}
            piece={piece}
            isWrong={piece === wrong}
            id={piece === typed ? `${id}-word` : undefined}
          />
        ))}
        {"\n"}
      </pre>
      <textarea
        ref={field}
        aria-label="Statements"
        aria-autocomplete="list"
        aria-controls={id}
        aria-activedescendant={found.length > 0 ? `${id}-${chosen}` : undefined}
        aria-invalid={wrong !== undefined}
        spellcheck={false}
        autocomplete="off"
        autocapitalize="off"
        placeholder={example}
        value={text}
        onInput={({ currentTarget, data }) => {
          onChange(currentTarget.value);
          setOpen(data?.length === 1 ? { cursor: currentTarget.selectionEnd, chosen: -1 } : null);
        }}
        onKeyDown={onKeyDown}
        onMouseDown={() => setOpen(null)}
        onBlur={() => setOpen(null)}
      />
      <Completions id={id} found={found} chosen={chosen} onChoose={complete} />
    </div>
  );
}

function Coloured({ id, isWrong, piece }: { piece: Piece; isWrong: boolean; id: string | undefined }) {
  if (piece.kind === "other" && !isWrong) return <>{piece.text}</>;
  return (
    <span id={id} class={`sql-${piece.kind}${isWrong ? " wrong" : ""}`}>
      {piece.text}
    </span>
  );
}

interface CompletionsProps {
  id: string;
  found: readonly Completion[];
  chosen: number;
  onChoose: (completion: Completion) => void;
}

function Completions({ chosen, found, id, onChoose }: CompletionsProps) {
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const word = found.length > 0 ? document.getElementById(`${id}-word`) : null;
    list.current!.togglePopover(word !== null);
    if (word !== null) placeBeside(list.current!, word);
  });
  return (
    <div
      ref={list}
      id={id}
      role="listbox"
      aria-label="Completions"
      class="options"
      popover="manual"
      onMouseDown={(event) => event.preventDefault()}
    >
      {found.map((each, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text area has the focus and its keys
        <div
          key={each.text}
          id={`${id}-${index}`}
          role="option"
          tabIndex={-1}
          aria-selected={index === chosen}
          onClick={() => onChoose(each)}
        >
          <code>{each.text}</code>
          <span class="muted small push">{each.kind}</span>
        </div>
      ))}
    </div>
  );
}
