// Windows on a data stream, with triggers, evictors and allowed lateness.
import { keyOfValue, type RowKey } from "../base/keys.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { ElementOperator, type KeyOf } from "./element-operator.ts";
import type { KeyedTimer } from "./keyed-timers.ts";
import { storable } from "./storable.ts";
import {
  lastMoment,
  type StreamEvictor,
  type StreamTrigger,
  type TimeWindow,
  type TriggerCall,
  type TriggerResult,
  type WindowAssigner,
  type WindowElement,
} from "./stream-windows.ts";

/** Combines the elements of a window as they come, so that the window need not keep them. */
export interface Accumulation {
  create(): unknown;
  add(accumulator: unknown, value: unknown): unknown;
  merge(one: unknown, other: unknown): unknown;
  result(accumulator: unknown): unknown;
}

export interface WindowElementsOptions {
  readonly keyOf: KeyOf;
  readonly assigner: WindowAssigner;
  readonly trigger: StreamTrigger;
  readonly evictor: StreamEvictor | null;
  readonly allowedLatenessMs: number;
  /** The side output that gets late elements. Null: they are dropped and counted. */
  readonly lateTag: string | null;
  /** Combines the elements of a window as they come, so that only their result is stored. Null: the elements themselves are stored. */
  readonly accumulation: Accumulation | null;
  /** Called when the window fires. `contents` has the window's elements. With `accumulation`, it has only their accumulated result. */
  readonly onFire: (operator: WindowElements, key: unknown, window: TimeWindow, contents: readonly unknown[]) => void;
  /** Called when the window's state is removed. */
  readonly onClear: ((operator: WindowElements, key: unknown, window: TimeWindow) => void) | null;
}

/** A window of a key, with its elements or what was accumulated of them. */
class Pane extends StateRecord {
  readonly key: unknown;
  readonly window: TimeWindow;
  /** A list of `WindowElement`, or an accumulator. Undefined: the window was purged, or is new. */
  contents: unknown;
  trigger: unknown;

  constructor(key: unknown, window: TimeWindow, contents: unknown, trigger: unknown) {
    super();
    this.key = key;
    this.window = window;
    this.contents = contents;
    this.trigger = trigger;
  }
}

const overlap = (one: TimeWindow, other: TimeWindow): boolean => one.start <= other.end && other.start <= one.end;
const isSame = (one: TimeWindow, other: TimeWindow): boolean => one.start === other.start && one.end === other.end;

export class WindowElements extends ElementOperator {
  readonly #options: WindowElementsOptions;
  readonly #panes = new Map<RowKey, Pane[]>();
  readonly #table: StateTable<Pane>;

  constructor(options: WindowElementsOptions) {
    super([options.keyOf ?? (() => 0)]);
    this.#options = options;
    this.#table = new StateTable<Pane>(this, {
      ttlMs: 0,
      all: () => [...this.#panes.values()].flat(),
      // The contents are saved in a list, and undefined as an empty list. Without the list, undefined would be restored as null.
      save: ({ contents, key, trigger, window }) => [
        key,
        window,
        contents === undefined ? [] : [storable(contents)],
        trigger ?? null,
      ],
      memory: { weigh: ({ contents, key, trigger, window }, scale) => scale.weigh([key, window, contents, trigger]) },
      load: ([key, window, contents, trigger]) =>
        this.#keep(new Pane(key, window as TimeWindow, (contents as unknown[])[0], trigger ?? undefined)),
    });
  }

  protected override onElement(_input: number, value: unknown, time: number | null): void {
    const { assigner, lateTag } = this.#options;
    const { key } = this.states;
    const at = assigner.isEventTime ? time : this.host.now();
    if (at === null)
      throw new Error("a window of event time got an element without one: call assignTimestampsAndWatermarks");
    let isSkipped = true;
    for (const window of assigner.assign(value, at)) {
      const pane = assigner.isMerging ? this.#merged(key, window) : this.#paneOf(key, window);
      if (pane === null) continue;
      isSkipped = false;
      this.#add(pane, { value, time: at });
      this.#act(pane, this.#options.trigger.onElement(value, at, this.#callOf(pane)));
      this.#setCleanup(pane);
      // An empty window without an end is removed here, because no timer would ever remove it. Otherwise each key could leave such a window in memory.
      const isEmpty = pane.contents === undefined && pane.trigger === undefined;
      if (isEmpty && window.end === Number.POSITIVE_INFINITY) this.#remove(pane);
      else this.#table.change(pane);
    }
    if (!isSkipped || !assigner.isEventTime || at + this.#options.allowedLatenessMs > this.watermark) return;
    if (lateTag === null) this.drop("late");
    else this.onSide(lateTag, [value, time]);
  }

  protected override onTimer({ key, kind, owner, time }: KeyedTimer): void {
    const window = owner as TimeWindow;
    const pane = this.#panes.get(keyOfValue(key))?.find((each) => isSame(each.window, window));
    if (pane === undefined) return;
    const { assigner, trigger } = this.#options;
    const call = this.#callOf(pane);
    this.#act(pane, kind === "event" ? trigger.onEventTime(time, call) : trigger.onProcessingTime(time, call));
    const isOver = (kind === "event") === assigner.isEventTime && time >= this.#cleanupOf(window);
    if (isOver) this.#remove(pane);
    else this.#table.change(pane);
  }

  /** The time at which a window's state is removed. */
  #cleanupOf(window: TimeWindow): number {
    const { allowedLatenessMs, assigner } = this.#options;
    return lastMoment(window) + (assigner.isEventTime ? allowedLatenessMs : 0);
  }

  #isLate(window: TimeWindow): boolean {
    return this.#options.assigner.isEventTime && this.#cleanupOf(window) <= this.watermark;
  }

  #setCleanup({ key, window }: Pane): void {
    const time = this.#cleanupOf(window);
    const kind = this.#options.assigner.isEventTime ? "event" : "processing";
    if (time < Number.POSITIVE_INFINITY) this.timers.set(kind, key, time, window);
  }

  /**
   * Returns the state of this window for the key, and creates it if there is none. Null: the watermark has already passed the time at which the window's state
   * is removed.
   */
  #paneOf(key: unknown, window: TimeWindow): Pane | null {
    if (this.#isLate(window)) return null;
    return this.#panes.get(keyOfValue(key))?.find((pane) => isSame(pane.window, window)) ?? this.#create(key, window);
  }

  #create(key: unknown, window: TimeWindow): Pane {
    const pane = new Pane(key, window, undefined, undefined);
    this.#keep(pane);
    this.#table.add(pane);
    return pane;
  }

  #keep(pane: Pane): Pane {
    const id = keyOfValue(pane.key);
    const known = this.#panes.get(id);
    if (known === undefined) this.#panes.set(id, [pane]);
    else known.push(pane);
    return pane;
  }

  /**
   * Merges the window `added` with all windows of the key that overlap it, and returns the state of the resulting window. Null: the watermark has already
   * passed the time at which that window's state is removed.
   */
  #merged(key: unknown, added: TimeWindow): Pane | null {
    const { accumulation, trigger } = this.#options;
    const joined = (this.#panes.get(keyOfValue(key)) ?? []).filter(({ window }) => overlap(window, added));
    const window = joined.reduce<TimeWindow>(
      (whole, each) => ({
        start: Math.min(whole.start, each.window.start),
        end: Math.max(whole.end, each.window.end),
      }),
      added,
    );
    const [first] = joined;
    if (joined.length === 1 && isSame(first!.window, window)) return first!;
    if (this.#isLate(window)) return null;
    if (joined.length > 0 && trigger.onMerge === undefined)
      throw new Error("the trigger cannot be used with sessions, because it has no method onMerge");
    const pane = this.#create(key, window);
    for (const { contents } of joined) {
      if (contents === undefined) continue;
      if (pane.contents === undefined) pane.contents = contents;
      else if (accumulation !== null) pane.contents = accumulation.merge(pane.contents, contents);
      else pane.contents = [...(pane.contents as WindowElement[]), ...(contents as WindowElement[])];
    }
    const states = joined.flatMap((each) => (each.trigger === undefined ? [] : [each.trigger]));
    for (const each of joined) this.#remove(each);
    if (joined.length > 0) trigger.onMerge!(states, this.#callOf(pane));
    return pane;
  }

  #add(pane: Pane, element: WindowElement): void {
    const { accumulation } = this.#options;
    if (accumulation !== null)
      pane.contents = accumulation.add(
        pane.contents === undefined ? accumulation.create() : pane.contents,
        element.value,
      );
    else if (pane.contents === undefined) pane.contents = [element];
    else (pane.contents as WindowElement[]).push(element);
  }

  #act(pane: Pane, result: TriggerResult): void {
    if ((result === "fire" || result === "fireAndPurge") && pane.contents !== undefined) this.#fire(pane);
    if (result === "purge" || result === "fireAndPurge") pane.contents = undefined;
  }

  #fire(pane: Pane): void {
    const { accumulation, evictor, onFire } = this.#options;
    const { key, window } = pane;
    if (accumulation !== null) return onFire(this, key, window, [accumulation.result(pane.contents)]);
    if (evictor?.isAfter === false) pane.contents = [...evictor.evict(pane.contents as WindowElement[], window)];
    onFire(
      this,
      key,
      window,
      (pane.contents as WindowElement[]).map(({ value }) => value),
    );
    if (evictor?.isAfter === true) pane.contents = [...evictor.evict(pane.contents as WindowElement[], window)];
  }

  #remove(pane: Pane): void {
    const { assigner, onClear } = this.#options;
    const id = keyOfValue(pane.key);
    const left = (this.#panes.get(id) ?? []).filter((each) => each !== pane);
    if (left.length === 0) this.#panes.delete(id);
    else this.#panes.set(id, left);
    this.timers.delete(
      assigner.isEventTime ? "event" : "processing",
      pane.key,
      this.#cleanupOf(pane.window),
      pane.window,
    );
    this.#table.remove(pane);
    onClear?.(this, pane.key, pane.window);
  }

  #callOf(pane: Pane): TriggerCall {
    const { key, window } = pane;
    const { timers } = this;
    return {
      window,
      currentWatermark: this.currentWatermark,
      currentProcessingTime: this.host.now(),
      setEventTimer: (time) => timers.set("event", key, time, window),
      setProcessingTimer: (time) => timers.set("processing", key, time, window),
      deleteEventTimer: (time) => timers.delete("event", key, time, window),
      deleteProcessingTimer: (time) => timers.delete("processing", key, time, window),
      get state() {
        return pane.trigger;
      },
      set state(state) {
        pane.trigger = state;
      },
    };
  }
}
