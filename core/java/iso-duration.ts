// Reads durations as java.time.Duration does: days and smaller units in ISO 8601, such as `P3DT4H` or `PT0.5S`.

const form = /^P(?!$)(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)(?:[.,](\d{0,9}))?S)?)?$/i;

/** The whole milliseconds of a duration. Null if the string is not a valid duration, or has a sign. */
export function isoDurationMs(text: string): number | null {
  const found = form.exec(text);
  if (found === null) return null;
  const [days, hours, minutes, seconds] = found.slice(1, 5).map((part) => Number(part ?? 0));
  const ms = Number((found[5] ?? "").padEnd(3, "0").slice(0, 3));
  return (((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!) * 1000 + ms;
}
