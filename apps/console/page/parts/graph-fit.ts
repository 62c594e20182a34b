// Fits the columns of a graph into the width that the page has for it.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Widths } from "./graph-layout.ts";

export interface Fit extends Widths {
  readonly width: number;
  readonly zoom: number;
}

/** Text is not made smaller than this. A graph that still does not fit is scrolled. */
const zoomMin = 0.72;

/** Nodes and gaps shrink together from `most` to `least`. After that, the whole graph does. */
export function fitOf(columns: number, room: number, least: Widths, most: Widths): Fit {
  const widthWith = ({ gap, node }: Widths): number => columns * (node + gap) - gap;
  const share = Math.max(0, Math.min(1, (room - widthWith(least)) / (widthWith(most) - widthWith(least))));
  const between = (side: keyof Widths): number => Math.floor(least[side] + share * (most[side] - least[side]));
  const widths = { node: between("node"), gap: between("gap") };
  const width = widthWith(widths);
  return { ...widths, width, zoom: Math.max(zoomMin, Math.min(1, Math.floor((room / width) * 100) / 100)) };
}

/** The width of the element that gets the ref. */
export function useRoom() {
  const ref = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState(0);
  useLayoutEffect(() => {
    const measure = (): void => setRoom(ref.current?.clientWidth ?? 0);
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(ref.current!);
    measure();
    return () => observer.disconnect();
  }, []);
  return [ref, room] as const;
}
