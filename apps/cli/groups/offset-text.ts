// Formats an offset that may be missing.

/** Formats an offset for people. A negative one means that there is none, and is shown as `-`. */
export function offsetText(offset: number): number | string {
  return offset < 0 ? "-" : offset;
}
