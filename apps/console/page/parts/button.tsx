// Buttons. If the user lacks the right for one, it stays visible and reachable by keyboard, and says which right is missing and how to ask for it.
import type { ButtonHTMLAttributes, ComponentChildren, TargetedEvent } from "preact";
import { useId, useRef } from "preact/hooks";
import type { Permission } from "../../contract/index.ts";
import { readOnlyReason } from "../lib/session.ts";
import { Command } from "./copy.tsx";
import { placeBeside } from "./floating.ts";

type Look = "main" | "danger" | "quiet" | "icon" | "small";

interface ButtonProps extends Omit<ButtonHTMLAttributes<HTMLButtonElement>, "icon"> {
  /** The names of the button's styles, with spaces between them, such as `quiet small`. */
  look?: string & (Look | (string & {}));
  /** The right that the button needs. Without this property, everybody may press the button. */
  permission?: Permission | null;
  /** Why the button cannot be pressed now, if that is not because of a missing right. */
  reason?: string | null;
  children: ComponentChildren;
}

export function Button({ look = "", permission, reason: given, children, onClick, ...rest }: ButtonProps) {
  const reason = readOnlyReason(permission) ?? given;
  const isRefused = permission?.isAllowed === false || (reason ?? null) !== null;
  const hint = useRef<HTMLDivElement>(null);
  const timer = useRef(0);
  const id = useId();
  if (!isRefused)
    return (
      <button type="button" class={`button ${look}`} onClick={onClick} {...rest}>
        {children}
      </button>
    );

  const show = (event: TargetedEvent<HTMLElement>): void => {
    clearTimeout(timer.current);
    const popover = hint.current;
    if (popover === null || popover.matches(":popover-open")) return;
    popover.showPopover();
    placeBeside(popover, event.currentTarget.querySelector("button") ?? event.currentTarget);
  };
  const hide = (): void => {
    timer.current = window.setTimeout(() => hint.current?.hidePopover(), 200);
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the hint follows the button inside, with the pointer and with the focus
    <span
      class="refused"
      role="presentation"
      onMouseEnter={show}
      onMouseLeave={hide}
      onFocusIn={show}
      onFocusOut={hide}
    >
      <button
        type="button"
        class={`button ${look}`}
        {...rest}
        aria-disabled="true"
        aria-describedby={id}
        onClick={show}
      >
        {children}
      </button>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: Escape closes the hint (WCAG 1.4.13) */}
      <div
        ref={hint}
        id={id}
        popover="manual"
        class="hint stack tight"
        onKeyDown={(event) => event.key === "Escape" && hide()}
      >
        <p>{reason ?? `You may not do this. Missing permission: ${permission?.missing ?? "unknown"}.`}</p>
        {(reason ?? null) === null && permission?.command && (
          <>
            <p class="muted small">An administrator gives it with</p>
            <Command text={permission.command} />
          </>
        )}
      </div>
    </span>
  );
}
