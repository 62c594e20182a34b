// The columns that a list of records has for the fields of its values, and the menu with which the user chooses them.
import type { RefObject } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { changeQuery } from "../lib/navigation.ts";
import { Icon } from "../parts/icons.tsx";
import { Menu } from "../parts/menu.tsx";
import { type FieldColumn, type Layout, layoutOf } from "./field-columns.ts";
import type { Row } from "./rows.ts";

/** The columns follow from this many records. Later ones change nothing, so that the table stands still. */
const sampleSize = 100;

/** `list` identifies the list of records. */
export function useLayout(rows: readonly Row[], list: unknown): Layout {
  return useMemo(
    () => layoutOf(rows.slice(0, sampleSize).flatMap((row) => (row.kind === "record" ? [row.record] : []))),
    [list, Math.min(rows.length, sampleSize)],
  );
}

export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const box = element.current;
    if (box === null) return;
    setWidth(box.clientWidth);
    const observer = new ResizeObserver(() => requestAnimationFrame(() => setWidth(box.clientWidth)));
    observer.observe(box);
    return () => observer.disconnect();
  }, []);
  return width;
}

/** The columns that the address names in `cols`. Null if it names none. */
export function chosenColumns(all: readonly FieldColumn[], cols: string | undefined): FieldColumn[] | null {
  if (!cols) return null;
  return cols
    .split(",")
    .map((written) => written.replaceAll("%2C", ",").replaceAll("%25", "%"))
    .map((name) => all.find((column) => column.name === name) ?? { name, chars: 12, isNumber: false });
}

const colsOf = (names: readonly string[]): string =>
  names.map((name) => name.replaceAll("%", "%25").replaceAll(",", "%2C")).join(",");

interface ColumnsMenuProps {
  layout: Layout;
  /** The names of the fields that have a column now. */
  shown: readonly string[];
  isRaw: boolean;
}

export function ColumnsMenu({ layout, shown, isRaw }: ColumnsMenuProps) {
  const names = layout.kind === "fields" && !isRaw ? layout.columns.map(({ name }) => name) : [];
  const toggled = (name: string): string[] =>
    shown.includes(name) ? shown.filter((other) => other !== name) : [...shown, name];
  const title = layout.kind === "changes" ? "Changes" : layout.kind === "fields" ? "Fields" : "Readable";
  return (
    <Menu
      look="quiet"
      side="belowEnd"
      label="How values are shown"
      items={[
        { label: title, isChosen: !isRaw, act: () => changeQuery({ raw: undefined, cols: undefined }, true) },
        { label: "As written", isChosen: isRaw, act: () => changeQuery({ raw: true }, true) },
        ...names.map((name, at) => ({
          label: name,
          startsPart: at === 0,
          isChosen: shown.includes(name),
          act: () => changeQuery({ cols: colsOf(toggled(name)) }, true),
        })),
      ]}
    >
      {isRaw ? "As written" : title}
      {names.length > shown.length && ` (${shown.length} of ${names.length})`} <Icon name="down" />
    </Menu>
  );
}
