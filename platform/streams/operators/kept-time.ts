// A time that an operator needs after a restart. Whoever runs the operator commits it together with the state.

export interface KeptTime {
  /** The time that was set last; -1 before the first. Valid from the operator's `begin` on. */
  get(): number;
  set(time: number): void;
}
