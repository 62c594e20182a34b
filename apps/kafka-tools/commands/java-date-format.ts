// Formats a time with a pattern of Java's SimpleDateFormat, in local time: `yyyy-MM-dd HH:mm:ss:SSS`.
import { usageFailure } from "../base/kafka-tool.ts";

type Part = (at: Date, width: number) => string;

const padded = (value: number, width: number): string => String(value).padStart(width, "0");
const named = (at: Date, width: number, kind: "month" | "weekday"): string =>
  at.toLocaleString("en", { [kind]: width > 3 ? "long" : "short" });
const zone = (at: Date, between: string): string => {
  const minutes = -at.getTimezoneOffset();
  const [hour, minute] = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60];
  return `${minutes < 0 ? "-" : "+"}${padded(hour, 2)}${between}${padded(minute, 2)}`;
};

const parts: Readonly<Record<string, Part>> = {
  y: (at, width) => (width === 2 ? padded(at.getFullYear() % 100, 2) : padded(at.getFullYear(), width)),
  M: (at, width) => (width > 2 ? named(at, width, "month") : padded(at.getMonth() + 1, width)),
  d: (at, width) => padded(at.getDate(), width),
  E: (at, width) => named(at, width, "weekday"),
  a: (at) => (at.getHours() < 12 ? "AM" : "PM"),
  H: (at, width) => padded(at.getHours(), width),
  h: (at, width) => padded(at.getHours() % 12 || 12, width),
  m: (at, width) => padded(at.getMinutes(), width),
  s: (at, width) => padded(at.getSeconds(), width),
  S: (at, width) => padded(at.getMilliseconds(), width),
  Z: (at) => zone(at, ""),
  X: (at, width) => (at.getTimezoneOffset() === 0 ? "Z" : zone(at, width > 2 ? ":" : "")),
};

export function dateText(ms: number, pattern: string): string {
  const at = new Date(ms);
  return pattern.replace(/'((?:[^']|'')*)'|([A-Za-z])\2*/g, (found, quoted: string | undefined, letter: string) => {
    if (quoted !== undefined) return quoted === "" ? "'" : quoted.replaceAll("''", "'");
    const part = parts[letter];
    if (part === undefined)
      throw usageFailure(
        `--date-format ${pattern}: ${letter} is not one of the letters ${Object.keys(parts).join(" ")}`,
      );
    return part(at, found.length);
  });
}
