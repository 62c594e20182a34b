// Shows keys, values and headers of records. They are other people's data, so they only ever become text nodes, never markup.
import type { Shown } from "../../contract/index.ts";
import { jsonPieces } from "../lib/json-text.ts";
import { bytes } from "../lib/numbers.ts";

interface ValueLineProps {
  shown: Shown | null;
  /** The text for a record that has no key or value. */
  none: string;
  /** Whether to show the JSON as the record has it, and not its readable form. */
  isAsWritten?: boolean;
}

/** A key or value in one line, for a list. */
export function ValueLine({ shown, none, isAsWritten = false }: ValueLineProps) {
  if (shown === null) return <i class="muted">{none}</i>;
  if (shown.form === "empty" || (shown.text === "" && shown.bytes === 0)) return <i class="muted">(empty)</i>;
  const text = ((isAsWritten ? undefined : shown.readable) ?? shown.text).slice(0, 400);
  return (
    <span class="data">
      {shown.form === "text" && shown.trouble?.startsWith("invalid JSON") && (
        <span class="badge plain warn" title={shown.trouble}>
          {shown.trouble.includes("cut off") ? "cut-off JSON" : "invalid JSON"}
        </span>
      )}
      {(shown.bytes > 4096 || (shown.form === "bytes" && shown.bytes > 16)) && (
        <span class="size">{bytes(shown.bytes)}</span>
      )}
      {shown.form === "json" ? <Json text={text} /> : oneLine(text)}
    </span>
  );
}

/** Replaces line ends and other control characters by visible symbols, because they would break the line or vanish. */
export function oneLine(text: string): string {
  return text.replace(/\p{Cc}/gu, (character) =>
    character < " " ? String.fromCharCode(0x2400 + character.charCodeAt(0)) : "␡",
  );
}

export function Json({ text, isLaidOut = false }: { text: string; isLaidOut?: boolean }) {
  return (
    <>
      {jsonPieces(text, isLaidOut).map((piece, index) =>
        piece.kind === "plain" ? (
          piece.text
        ) : (
          <span key={index} class={`j-${piece.kind}`}>
            {piece.text}
          </span>
        ),
      )}
    </>
  );
}
