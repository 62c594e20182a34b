// Compares DATE_FORMAT's formatter, which keeps the text of a second, with the plain one.
import { dateFormatter, dateTimeFormatter, timeZone } from "@blumfeld/core/java";
import { expect, test } from "vitest";
import { timestampFormatter } from "./texts.ts";

test("every letter of a pattern has the text that the plain formatter gives it", () => {
  const zone = timeZone("Europe/Berlin")!;
  const summerMs = Date.UTC(2026, 2, 29, 1);
  const times = [-1001, -1000, -1, 0, 1, 999, summerMs - 1000, summerMs - 1, summerMs, summerMs + 1, 0];
  for (const letter of Object.keys(dateTimeFormatter.letters)) {
    const pattern = letter === "V" ? "VV" : letter;
    const write = timestampFormatter(pattern, zone);
    const writePlain = dateFormatter(pattern, dateTimeFormatter, zone);
    expect(times.map(write), pattern).toEqual(times.map(writePlain));
  }
});
