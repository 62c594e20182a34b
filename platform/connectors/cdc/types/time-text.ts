// Writes times and timestamps in microseconds as Debezium does.
import { clockText, fractionText, isoDate } from "@blumfeld/core/java";

/** A time such as `12:34:56.789`, from microseconds. Zeros at the end are left out. */
export function timeText(micros: number): string {
  const length = Math.abs(micros);
  return `${micros < 0 ? "-" : ""}${clockText(length / 1000)}${fractionText((length % 1_000_000) * 1000, 1)}`;
}

const dayMicros = 86_400_000_000n;
/** The last date that was written by `isoTimestamp`. Successive rows often have the same date, so its text is kept. */
let lastDate = { days: Number.NaN, text: "" };

/**
 * A time such as `2024-02-29T12:34:56.789000Z`, from microseconds since 1970. `digits`: how many digits stand after the point; null leaves out zeros at the
 * end.
 */
export function isoTimestamp(micros: bigint, digits: number | null): string {
  const sinceMidnight = ((micros % dayMicros) + dayMicros) % dayMicros;
  const inDay = Number(sinceMidnight);
  const days = Number((micros - sinceMidnight) / dayMicros);
  if (days !== lastDate.days) lastDate = { days, text: isoDate(days) };
  if (digits === null) return `${lastDate.text}T${timeText(inDay)}Z`;
  const fraction = String(inDay % 1_000_000).padStart(6, "0");
  const rest = digits === 0 ? "" : `.${fraction.slice(0, digits).padEnd(digits, "0")}`;
  return `${lastDate.text}T${clockText(inDay / 1000)}${rest}Z`;
}
