// Windows on a data stream, with triggers, evictors and allowed lateness.
import { copied, isPromise } from "@blumfeld/core/base";
import { keyOfValue, type RowKey } from "../base/keys.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { storable } from "../state/storable.ts";
import { type Awaitable, after, inTurn, refusePromise } from "./awaiting.ts";
import { ElementOperator, type KeyOf } from "./element-operator.ts";
import type { KeyedTimer } from "./keyed-timers.ts";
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
  /** Each of these may return a promise. */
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
  /**
   * Called when the window fires. `contents` has the window's elements. With `accumulation`, it has only their
   * accumulated result. The function may change them, and may return a promise.
   */
  readonly onFire: (
    operator: WindowElements,
    key: unknown,
    window: TimeWindow,
    contents: readonly unknown[],
  ) => unknown;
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

const triggerResults: ReadonlySet<unknown> = new Set<TriggerResult>(["continue", "fire", "purge", "fireAndPurge"]);

/** Makes a value, or what a promise gives, the contents of a window. */
function keep(pane: Pane, contents: unknown): Awaitable<void> {
  if (isPromise(contents)) return after(contents, (ready) => keep(pane, ready));
  pane.contents = contents;
}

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

  protected override onElement(_input: number, value: unknown, time: number | null): Awaitable<void> {
    const { assigner } = this.#options;
    const at = assigner.isEventTime ? time : this.host.now();
    if (at === null)
      throw new Error("a window of event time got an element without one: call assignTimestampsAndWatermarks");
    const windows = refusePromise(assigner.assign(value, at), "a window assigner");
    const { key } = this.states;
    let isSkipped = true;
    const addTo = (pane: Pane | null) => {
      if (pane === null) return undefined;
      isSkipped = false;
      this.noteLate(false);
      // A window that gets its first element may take it as its accumulator, and change it.
      const isShared = windows.length > 1 || pane.contents === undefined;
      return this.#addAndTrigger(pane, { value: isShared ? copied(value) : value, time: at });
    };
    const addToWindow = (window: TimeWindow) =>
      assigner.isMerging ? after(this.#merged(key, window), addTo) : addTo(this.#paneOf(key, window));
    const added = windows.length === 1 ? addToWindow(windows[0]!) : inTurn(windows, addToWindow);
    if (added === undefined && !isSkipped) return;
    return after(added, () => (isSkipped ? this.#onSkipped(value, time, at) : undefined));
  }

  #onSkipped(value: unknown, time: number | null, at: number): void {
    const { allowedLatenessMs, assigner, lateTag } = this.#options;
    if (!assigner.isEventTime || at + allowedLatenessMs > this.watermark) return;
    this.noteLate(lateTag === null);
    if (lateTag === null) this.drop("late");
    else this.onSide(lateTag, [value, time]);
  }

  #addAndTrigger(pane: Pane, element: WindowElement): Awaitable<void> {
    const added = this.#add(pane, element);
    return added === undefined ? this.#trigger(pane, element) : after(added, () => this.#trigger(pane, element));
  }

  #trigger(pane: Pane, { time, value }: WindowElement): Awaitable<void> {
    const result = this.#options.trigger.onElement(value, time, this.#callOf(pane));
    if (result === "continue") return this.#afterElement(pane);
    return after(this.#act(pane, result, false), () => this.#afterElement(pane));
  }

  #afterElement(pane: Pane): void {
    this.#setCleanup(pane);
    // An empty window without an end is removed here, because no timer would ever remove it. Otherwise each key could leave such a window in memory.
    const isEmpty = pane.contents === undefined && pane.trigger === undefined;
    if (isEmpty && pane.window.end === Number.POSITIVE_INFINITY) this.#remove(pane);
    else this.#table.change(pane);
  }

  protected override onTimer({ key, kind, owner, time }: KeyedTimer): Awaitable<void> {
    const window = owner as TimeWindow;
    const pane = this.#panes.get(keyOfValue(key))?.find((each) => isSame(each.window, window));
    if (pane === undefined) return;
    const { assigner, trigger } = this.#options;
    const call = this.#callOf(pane);
    const result = kind === "event" ? trigger.onEventTime(time, call) : trigger.onProcessingTime(time, call);
    const isOver = (kind === "event") === assigner.isEventTime && time >= this.#cleanupOf(window);
    return after(this.#act(pane, result, isOver), () => (isOver ? this.#remove(pane) : this.#table.change(pane)));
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
  #merged(key: unknown, added: TimeWindow): Awaitable<Pane | null> {
    const { trigger } = this.#options;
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
    const merged = inTurn(joined, ({ contents }) => this.#merge(pane, contents));
    return after(merged, () => {
      const states = joined.flatMap((each) => (each.trigger === undefined ? [] : [each.trigger]));
      for (const each of joined) this.#remove(each);
      if (joined.length > 0) refusePromise(trigger.onMerge!(states, this.#callOf(pane)), "onMerge of a trigger");
      return pane;
    });
  }

  #merge(pane: Pane, contents: unknown): Awaitable<void> {
    const { accumulation } = this.#options;
    if (contents === undefined) return;
    if (pane.contents === undefined) pane.contents = contents;
    else if (accumulation !== null) return keep(pane, accumulation.merge(pane.contents, contents));
    else pane.contents = [...(pane.contents as WindowElement[]), ...(contents as WindowElement[])];
  }

  #add(pane: Pane, element: WindowElement): Awaitable<void> {
    const { accumulation } = this.#options;
    const { contents } = pane;
    if (accumulation === null) {
      if (contents === undefined) pane.contents = [element];
      else (contents as WindowElement[]).push(element);
      return;
    }
    if (contents !== undefined) return keep(pane, accumulation.add(contents, element.value));
    // A program may return the same empty accumulator for all windows.
    return after(accumulation.create(), (empty) => keep(pane, accumulation.add(copied(empty), element.value)));
  }

  /** `isOver`: the window is removed afterwards. */
  #act(pane: Pane, decided: TriggerResult, isOver: boolean): Awaitable<void> {
    return after(decided, (result) => {
      if (!triggerResults.has(result))
        throw new TypeError(
          `a trigger has returned ${result}: it must return one of ${[...triggerResults].join(", ")}`,
        );
      const purges = result === "purge" || result === "fireAndPurge";
      const fires = (result === "fire" || result === "fireAndPurge") && pane.contents !== undefined;
      return after(fires ? this.#fire(pane, isOver || purges) : undefined, () => {
        if (purges) pane.contents = undefined;
      });
    });
  }

  /** `isLast`: the window does not need its contents afterwards, so the function need not get a copy. */
  #fire(pane: Pane, isLast: boolean): Awaitable<void> {
    const { accumulation, evictor, onFire } = this.#options;
    const { key, window } = pane;
    const lent = <T>(contents: T): T => (isLast ? contents : copied(contents));
    if (accumulation !== null)
      return after(accumulation.result(lent(pane.contents)), (result) =>
        after(onFire(this, key, window, [result]), () => {}),
      );
    const evict = (isAfter: boolean) =>
      evictor?.isAfter === isAfter
        ? after(evictor.evict(pane.contents as WindowElement[], window), (left) => keep(pane, [...left]))
        : undefined;
    const fire = () => onFire(this, key, window, lent((pane.contents as WindowElement[]).map(({ value }) => value)));
    return after(after(evict(false), fire), () => evict(true));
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
