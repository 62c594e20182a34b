// A button with a menu, built like the menu button of the ARIA Authoring Practices: arrow keys move, a letter jumps to an item, Escape closes the menu and
// gives the focus back.
import type { ComponentChildren, TargetedKeyboardEvent } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Permission } from "../../contract/index.ts";
import { readOnlyReason } from "../lib/session.ts";
import { placeBeside } from "./floating.ts";

export interface MenuItem {
  readonly label: string;
  readonly act: () => void;
  readonly isDanger?: boolean;
  /** Whether the menu marks this item as the chosen one. Undefined in a menu that marks no item. */
  readonly isChosen?: boolean;
  readonly permission?: Permission | null;
  readonly hint?: string;
  /** Whether a line separates this item from those above it. */
  readonly startsPart?: boolean;
}

interface MenuProps {
  items: readonly (MenuItem | false | null)[];
  children: ComponentChildren;
  /** A hint that is shown when the pointer rests on the button. If the button has only an icon, this is also its name for screen readers. */
  label?: string;
  look?: string;
  side?: "below" | "belowEnd";
}

export function Menu({ items, children, label, look = "", side = "below" }: MenuProps) {
  const opener = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLDivElement>(null);
  const [isOpen, setOpen] = useState(false);
  const entries = (): HTMLElement[] => [...(list.current?.querySelectorAll<HTMLElement>("[role^=menuitem]") ?? [])];

  const open = (): void => {
    setOpen(true);
    requestAnimationFrame(() => {
      const menu = list.current;
      if (menu === null || opener.current === null) return;
      menu.showPopover();
      placeBeside(menu, opener.current, side);
      (entries().find((entry) => entry.getAttribute("aria-checked") === "true") ?? entries()[0])?.focus();
    });
  };
  const close = (): void => {
    list.current?.hidePopover();
    opener.current?.focus();
  };
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLElement>): void => {
    const all = entries();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const to =
      event.key === "ArrowDown"
        ? at + 1
        : event.key === "ArrowUp"
          ? at - 1 + all.length
          : event.key === "Home"
            ? 0
            : event.key === "End"
              ? all.length - 1
              : event.key.length === 1 && event.key !== " "
                ? all.findIndex((entry, index) => index > at && startsWith(entry, event.key))
                : null;
    event.stopPropagation();
    if (event.key === "Tab" || event.key === "Escape") {
      event.preventDefault();
      close();
    }
    if (to === null || to < 0) return;
    event.preventDefault();
    all[to % all.length]?.focus();
  };

  return (
    <>
      <button
        ref={opener}
        type="button"
        class={`button ${look}`}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        title={label}
        onClick={() => (isOpen ? close() : open())}
      >
        {children}
      </button>
      {isOpen && (
        <div
          ref={list}
          class="menu"
          role="menu"
          popover="auto"
          onToggle={(event) => (event as unknown as ToggleEvent).newState === "closed" && setOpen(false)}
          onKeyDown={onKeyDown}
        >
          {items.map((item) => item && <Entry key={item.label} item={item} close={close} />)}
        </div>
      )}
    </>
  );
}

const startsWith = (entry: HTMLElement, letter: string): boolean =>
  (entry.textContent ?? "").trim().toLowerCase().startsWith(letter.toLowerCase());

function Entry({ item, close }: { item: MenuItem; close: () => void }) {
  const readOnly = readOnlyReason(item.permission);
  const isRefused = readOnly !== null || item.permission?.isAllowed === false;
  const hint = isRefused ? (readOnly ?? `Missing permission: ${item.permission?.missing ?? "unknown"}`) : item.hint;
  return (
    <>
      {item.startsPart && <hr />}
      <button
        type="button"
        {...(item.isChosen === undefined
          ? { role: "menuitem" as const }
          : { role: "menuitemradio" as const, "aria-checked": item.isChosen })}
        aria-disabled={isRefused || undefined}
        tabIndex={-1}
        class={item.isDanger && !isRefused ? "danger" : undefined}
        onClick={() => {
          if (isRefused) return;
          close();
          item.act();
        }}
      >
        {item.isChosen !== undefined && <span class="mark">{item.isChosen ? "✓" : ""}</span>}
        <span class="grow">
          {item.label}
          {hint !== undefined && <span class="muted small block">{hint}</span>}
          {isRefused && readOnly === null && item.permission?.command && (
            <span class="muted small block">
              An administrator gives it with <code>{item.permission.command}</code>
            </span>
          )}
        </span>
      </button>
    </>
  );
}
