// One line for one change: what happened to which thing, the values before and after, when, and by whom if the cluster knows it. A changed setting can be set
// back.
import type { Change, ChangeRow } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { hrefOf, wordOf } from "../../lib/things.ts";
import { shortTime } from "../../lib/time.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { readable } from "../../parts/settings-table.tsx";

const signs = {
  added: ["+", "new"],
  removed: ["–", "gone"],
  changed: ["~", "changed"],
  replaced: ["↻", "re-created"],
} as const;

export function ChangeLine({ change }: { change: ChangeRow }) {
  const zone = useStore(timeZone);
  const [sign, word] = signs[change.what];
  const back = undoOf(change);
  const setBack = (): void =>
    openDialog((close) => (
      <ChangeSheet title={`Set ${change.field} back`} change={back} verb="Set back" onClose={close} />
    ));
  return (
    <li>
      <span class="sign" role="img" aria-label={word}>
        {sign}
      </span>
      <span class="grow change-text">
        <Words change={change} word={word} />
      </span>
      {back !== null && (
        <button type="button" class="link small" onClick={setBack} aria-label={`Set back ${change.field}`}>
          Set back
        </button>
      )}
      <span class="muted small when">
        {change.atMs !== null && shortTime(change.atMs, zone)} {change.by}
      </span>
    </li>
  );
}

function Words({ change, word }: { change: ChangeRow; word: string }) {
  const { about, field, from, to, what } = change;
  if (field === "access")
    return (
      <>
        <a href={formatAddress(["access"])}>access</a> <span class="data">{to ?? from}</span>{" "}
        <span class="muted">{word}</span>
      </>
    );
  const name = about.name || "(no name)";
  const show = (value: string | null): string => {
    if (value === null) return "default";
    return readable({ name: field ?? "", value }) || (value === "" ? "empty" : value);
  };
  return (
    <>
      {wordOf(about)} {what === "removed" ? <strong>{name}</strong> : <a href={hrefOf(about)}>{name}</a>}
      {what !== "changed" && <span class="muted">{` ${word}${to === null ? "" : `, ${to}`}`}</span>}
      {what === "changed" && field !== null && (
        <>
          {": "}
          <span class="data">{field}</span>{" "}
          {(from !== null || to !== null) && (
            <>
              <span title={from ?? undefined}>{show(from)}</span> → <strong title={to ?? undefined}>{show(to)}</strong>
            </>
          )}
        </>
      )}
    </>
  );
}

/** Returns the change that gives a setting its old value back. A row is about a setting if its `field` has a dot; for other rows, returns null. */
function undoOf({ about, field, from, what }: ChangeRow): Change | null {
  if (what !== "changed" || field === null || !field.includes(".")) return null;
  const values = { [field]: from };
  if (about.kind === "topic") return { kind: "settings", type: "topic", names: [about.name], values };
  if (about.kind === "broker") return { kind: "settings", type: "broker", names: [about.name], values };
  return about.kind === "cluster" ? { kind: "settings", type: "broker", names: [""], values } : null;
}
