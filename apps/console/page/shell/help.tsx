// The list of all keyboard shortcuts, and the switch that turns off those with single letters.
import { letterKeys } from "../lib/preferences.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { Dialog } from "../parts/dialog.tsx";
import { linksFor } from "./pages.ts";

const keys: readonly [part: string, rows: readonly (readonly [keys: string, what: string])[]][] = [
  [
    "Everywhere",
    [
      ["Ctrl K", "search, or say what to do"],
      ["/", "the filter of this page"],
      ["j k", "next and previous row"],
      ["↵", "open the row"],
      ["Esc", "back, close or stop"],
      ["v", "charts as tables and back"],
      ["?", "these keys"],
    ],
  ],
  [
    "Records",
    [
      ["t", "go to a time"],
      ["n", "the newest"],
      ["b", "the beginning"],
      ["f", "follow new records"],
      ["space", "pause and resume"],
      ["[ ]", "same key, earlier and later"],
      ["c", "copy the value"],
      ["y", "copy a link to this view"],
      ["e", "edit and send again"],
    ],
  ],
];

export function KeysHelp({ onClose }: { onClose: () => void }) {
  const { value } = useStore(session);
  const letters = useStore(letterKeys);
  const pages = linksFor(value).map((page) => [`g ${page.key}`, page.name] as const);
  return (
    <Dialog title="Keys" onClose={onClose} isWide closesOutside>
      <div class="key-columns">
        {[...keys, ["Pages", pages] as const].map(([part, rows]) => (
          <section key={part} class="stack tight">
            <h3>{part}</h3>
            <dl class="keys">
              {rows.map(([key, what]) => (
                <div key={key}>
                  <dt>
                    {key.split(" ").map((one) => (
                      <kbd key={one}>{one}</kbd>
                    ))}
                  </dt>
                  <dd>{what}</dd>
                </div>
              ))}
            </dl>
          </section>
        ))}
      </div>
      <label class="check">
        <input
          type="checkbox"
          checked={letters === "on"}
          onChange={(event) => letterKeys.set(event.currentTarget.checked ? "on" : "off")}
        />
        Single letters act. Switch this off if you speak to your computer.
      </label>
    </Dialog>
  );
}
