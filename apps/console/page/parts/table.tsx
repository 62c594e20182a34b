// A table with any number of rows. Only the rows in view are part of the page's document. All rows have the same height, so the browser's scroll bar shows the
// right position, and nothing jumps.
import type { ComponentChildren, TargetedKeyboardEvent, TargetedMouseEvent } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useKeys } from "../lib/keys.ts";
import { besideFits, narrow, useMedia, useRowHeight } from "../lib/media.ts";

export interface Column<Row> {
  readonly id: string;
  readonly title: string;
  /** Whether the column's title is hidden and only read out by screen readers. */
  readonly isTitleHidden?: boolean;
  /** A width in CSS. Columns without one share the space that is left. */
  readonly width?: string;
  readonly isRight?: boolean;
  /** How wide the window has to be for the column to be shown. 1: any width; 2: 640 pixels; 3: 1,000. */
  readonly priority?: 1 | 2 | 3;
  readonly isSorted?: boolean;
  readonly cell: (row: Row, index: number) => ComponentChildren;
  /** What a row shows across this column and all that follow, in place of their cells. Undefined for other rows. */
  readonly rest?: (row: Row) => ComponentChildren | undefined;
}

export interface Sort {
  readonly by: string;
  readonly isDown: boolean;
}

interface TableProps<Row> {
  /** The table's title for screen readers; it is not shown. */
  caption: string;
  columns: readonly Column<Row>[];
  rows: readonly Row[];
  keyOf: (row: Row) => string;
  sort?: Sort;
  onSort?: (sort: Sort) => void;
  isSelected?: (row: Row) => boolean;
  /** For a row that is only a remark, such as a gap between offsets: what to show over the full width. Undefined for other rows. */
  remark?: (row: Row) => ComponentChildren | undefined;
  rowClass?: (row: Row) => string;
  rowHeight?: number;
  /** Called when the last rows come into view, and again if `endKey` changes while they are in view. */
  onEnd?: () => void;
  endKey?: unknown;
  /** Whether the keys `j` and `k` move from row to row in this table. If a page has several tables, only the main one has these keys. */
  isMain?: boolean;
}

const around = 10;

export function Table<Row>(props: TableProps<Row>) {
  const { rows, keyOf, sort, isSelected, remark, rowClass, onEnd, isMain = true } = props;
  const isNarrow = useMedia(narrow);
  const isWide = useMedia(besideFits);
  const most = isNarrow ? 1 : isWide ? 3 : 2;
  const columns = props.columns.filter((column) => (column.priority ?? 1) <= most);
  const usualHeight = useRowHeight();
  const height = props.rowHeight ?? usualHeight;
  const body = useRef<HTMLTableSectionElement>(null);
  const { first, last } = useWindow(body, rows.length, height);
  const moveFocus = useRowFocus(body, rows.length, height, first);
  useKeys(isMain ? { j: () => moveFocus(1), k: () => moveFocus(-1) } : {});

  const isAtEnd = last >= rows.length;
  useEffect(() => {
    if (isAtEnd) onEnd?.();
  }, [isAtEnd, rows.length, props.endKey]);

  const onKeyDown = (event: TargetedKeyboardEvent<HTMLElement>): void => {
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    if (!(event.target as HTMLElement).matches(".opener")) return;
    event.preventDefault();
    moveFocus(event.key === "ArrowDown" ? 1 : -1);
  };

  return (
    <table class="table" aria-rowcount={rows.length + 1} style={{ "--row": `${height}px` }}>
      <caption class="hidden-text">{props.caption}</caption>
      <colgroup>
        {columns.map((column, index) => (
          // On a narrow screen, the first column, which has the name, gets the space that the others leave.
          <col key={column.id} style={{ width: most === 1 && index === 0 ? undefined : column.width }} />
        ))}
      </colgroup>
      <thead>
        <tr aria-rowindex={1}>
          {columns.map((column) => (
            <Head key={column.id} column={column} sort={sort} onSort={props.onSort} />
          ))}
        </tr>
      </thead>
      <tbody ref={body} onKeyDown={onKeyDown} onClick={openRow}>
        {first > 0 && <Space key="before" height={first * height} columns={columns.length} />}
        {rows.slice(first, last).map((row, offset) => {
          const index = first + offset;
          const words = remark?.(row);
          if (words !== undefined)
            return (
              <tr key={keyOf(row)} aria-rowindex={index + 2} data-row={index} class="thin">
                <td colSpan={columns.length}>{words}</td>
              </tr>
            );
          return (
            <tr
              key={keyOf(row)}
              aria-rowindex={index + 2}
              data-row={index}
              class={`opens ${isSelected?.(row) ? "selected" : ""} ${rowClass?.(row) ?? ""}`}
            >
              {cellsOf(columns, row, index)}
            </tr>
          );
        })}
        {last < rows.length && <Space key="after" height={(rows.length - last) * height} columns={columns.length} />}
      </tbody>
    </table>
  );
}

function cellsOf<Row>(columns: readonly Column<Row>[], row: Row, index: number): ComponentChildren[] {
  const cells: ComponentChildren[] = [];
  for (const [at, column] of columns.entries()) {
    const rest = column.rest?.(row);
    if (rest !== undefined)
      return [
        ...cells,
        <td key="rest" colSpan={columns.length - at}>
          {rest}
        </td>,
      ];
    cells.push(
      <td key={column.id} class={column.isRight ? "right" : undefined}>
        {column.cell(row, index)}
      </td>,
    );
  }
  return cells;
}

function Head<Row>({ column, sort, onSort }: { column: Column<Row>; sort?: Sort; onSort?: (sort: Sort) => void }) {
  const isBy = sort?.by === column.id;
  const name = column.isRight ? "right" : undefined;
  if (!column.isSorted || onSort === undefined)
    return (
      <th scope="col" class={name}>
        <span class={column.isTitleHidden ? "hidden-text" : undefined}>{column.title}</span>
      </th>
    );
  // A first click on a column of numbers puts the largest on top.
  const next = { by: column.id, isDown: isBy ? !sort.isDown : column.isRight === true };
  return (
    <th scope="col" class={name} aria-sort={isBy ? (sort.isDown ? "descending" : "ascending") : "none"}>
      <button type="button" onClick={() => onSort(next)}>
        {column.title}
        {isBy && <span aria-hidden="true">{sort.isDown ? " ▼" : " ▲"}</span>}
      </button>
    </th>
  );
}

/** Empty space in place of the rows that are not in view, and as high as these. */
function Space({ height, columns }: { height: number; columns: number }) {
  return (
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: a row without content takes no focus
    <tr class="space" aria-hidden="true">
      <td colSpan={columns} style={{ height: `${height}px` }} />
    </tr>
  );
}

/** A click anywhere on a row does the same as a click on its element of the class `opener`, unless it hits another control or ends a selection of text. */
function openRow(event: TargetedMouseEvent<HTMLElement>): void {
  const target = event.target as HTMLElement;
  if (target.closest("a, button, input, label, [popover]") !== null || String(getSelection()) !== "") return;
  const opener = target.closest("tr")?.querySelector<HTMLElement>(".opener");
  opener?.focus({ preventScroll: true });
  opener?.click();
}

/** Returns the first and the last row to draw. They change in steps, so that the table is not drawn again whenever the user scrolls a little. */
function useWindow(
  body: { current: HTMLElement | null },
  count: number,
  height: number,
): { first: number; last: number } {
  const [range, setRange] = useState({ first: 0, last: Math.ceil(innerHeight / height) + around });
  useLayoutEffect(() => {
    const measure = (): void => {
      if (body.current === null) return;
      const top = body.current.getBoundingClientRect().top;
      const step = around / 2;
      const first = Math.max(0, Math.floor((-top / height - around) / step) * step);
      const last = Math.ceil((Math.max(0, innerHeight - top) / height + around) / step) * step;
      setRange((old) => (old.first === first && old.last === last ? old : { first, last }));
    };
    measure();
    addEventListener("scroll", measure, { passive: true });
    addEventListener("resize", measure);
    return () => {
      removeEventListener("scroll", measure);
      removeEventListener("resize", measure);
    };
  }, [height, count]);
  const first = Math.min(range.first, Math.max(0, count - 1));
  return { first, last: Math.max(first, Math.min(range.last, count)) };
}

/** Moves the focus from row to row, also to rows that are not in view and therefore not in the document yet. */
function useRowFocus(
  body: { current: HTMLElement | null },
  count: number,
  height: number,
  first: number,
): (step: number) => void {
  const active = useRef(-1);
  return (step) => {
    const element = body.current;
    if (element === null || count === 0) return;
    const focused = (document.activeElement as HTMLElement | null)?.closest<HTMLElement>("[data-row]");
    const isHere = focused !== null && focused !== undefined && element.contains(focused);
    const at = isHere ? Number(focused.dataset.row) : active.current < 0 ? first - 1 : active.current;
    focusRow(element, Math.max(0, Math.min(count - 1, at + step)), step, count, height, active);
  };
}

function focusRow(
  body: HTMLElement,
  index: number,
  step: number,
  count: number,
  height: number,
  active: { current: number },
  tries = 3,
): void {
  active.current = index;
  const row = body.querySelector(`[data-row="${index}"]`);
  const opener = row?.querySelector<HTMLElement>(".opener");
  if (opener) {
    opener.focus({ preventScroll: true });
    opener.scrollIntoView({ block: "nearest" });
  } else if (row !== null) {
    // A row that is only a remark, such as a gap between offsets, cannot have the focus. So the next row gets it.
    if (index + step >= 0 && index + step < count) focusRow(body, index + step, step, count, height, active);
  } else if (tries > 0) {
    scrollTo({ top: scrollY + body.getBoundingClientRect().top + index * height - innerHeight / 2 });
    requestAnimationFrame(() =>
      requestAnimationFrame(() => focusRow(body, index, step, count, height, active, tries - 1)),
    );
  }
}
