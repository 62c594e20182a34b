// How the elements of a data stream get their windows, when a window's result is sent, and which elements are left out of it.

/** A window from `start` up to, but not including, `end`, in milliseconds since 1970. If a single window takes all elements, its bounds are infinite. */
export interface TimeWindow {
  readonly start: number;
  readonly end: number;
}

export interface WindowAssigner {
  /** Whether the windows follow the event time. Otherwise they follow the wall clock. */
  readonly isEventTime: boolean;
  /** Whether windows that overlap become one, as those of sessions do. */
  readonly isMerging: boolean;
  /** Returns the windows of an element. `time` is the element's event time if `isEventTime` is true, and otherwise the time of the wall clock. */
  assign(value: unknown, time: number): readonly TimeWindow[];
  readonly trigger: StreamTrigger;
}

/** What happens with a window after an element or a timer. "fire" sends its result, and "purge" removes its elements. */
export type TriggerResult = "continue" | "fire" | "purge" | "fireAndPurge";

/** What a trigger can read and do when it is called for a window. */
export interface TriggerCall {
  readonly window: TimeWindow;
  readonly currentWatermark: number;
  readonly currentProcessingTime: number;
  setEventTimer(time: number): void;
  setProcessingTimer(time: number): void;
  deleteEventTimer(time: number): void;
  deleteProcessingTimer(time: number): void;
  /** What the trigger remembers of this window. It is stored with the window. */
  state: unknown;
}

export interface StreamTrigger {
  onElement(value: unknown, time: number, call: TriggerCall): TriggerResult;
  onEventTime(time: number, call: TriggerCall): TriggerResult;
  onProcessingTime(time: number, call: TriggerCall): TriggerResult;
  /**
   * Called when several session windows are merged into one. `states`: what the trigger has stored for each of them. A trigger without this method cannot be
   * used with sessions.
   */
  onMerge?(states: readonly unknown[], call: TriggerCall): void;
}

export interface StreamEvictor {
  /** Returns the elements that stay in the window. Called before the window's result is computed, or after that if `isAfter` is true. */
  evict(elements: readonly WindowElement[], window: TimeWindow): readonly WindowElement[];
  readonly isAfter: boolean;
}

export interface WindowElement {
  readonly value: unknown;
  readonly time: number;
}

/** The last millisecond that belongs to a window. */
export const lastMoment = ({ end }: TimeWindow): number => end - 1;
