// Decides whether a topic's records are what a test expects, and writes the message for a failure. Pure functions: the matchers read the records and call them.
import { checkExpected, differencesOf, type ExpectedRecord, type SeenRecord, shown, shownBytes } from "./compare.ts";

export interface Verdict {
  readonly holds: boolean;
  /** Says why the expectation fails. If it holds, says why its negation (`.not`) fails. */
  readonly message: () => string;
}

/** The message for a failure shows at most this many records: the last ones. */
const shownRecordsMax = 10;

export function containsRecord(name: string, records: readonly SeenRecord[], expected: ExpectedRecord): Verdict {
  checkExpected(expected);
  let nearest: { readonly record: SeenRecord; readonly differences: readonly string[] } | null = null;
  for (const record of records) {
    const differences = differencesOf(record, expected);
    if (differences.length === 0)
      return {
        holds: true,
        message: () =>
          `${name} should have no record with\n${listed(expected)}\nand has one ${placeOf(record)}:\n${lineOf(record)}`,
      };
    if (nearest === null || differences.length <= nearest.differences.length) nearest = { record, differences };
  }
  const found = nearest;
  return {
    holds: false,
    message: () => {
      const wanted = `${name} should have a record with\n${listed(expected)}\n`;
      if (found === null) return `${wanted}and is empty`;
      const differences = found.differences.map((line) => `  ${line}`).join("\n");
      return `${wanted}and none of its ${records.length} fits. The nearest, ${placeOf(found.record)}, differs in\n${differences}\n${overview(records)}`;
    },
  };
}

/** Whether a topic has exactly the expected records, in the order in which its records were read: sorted by partition, then by offset. */
export function hasRecords(name: string, records: readonly SeenRecord[], expected: readonly ExpectedRecord[]): Verdict {
  expected.forEach(checkExpected);
  const problems = expected.slice(0, records.length).flatMap((wanted, index) => {
    const differences = differencesOf(records[index]!, wanted);
    return differences.length === 0
      ? []
      : [`  record ${index + 1}, ${placeOf(records[index]!)}: ${differences.join("; ")}`];
  });
  if (records.length !== expected.length)
    problems.unshift(`  expected ${expected.length} records, found ${records.length}`);
  if (problems.length === 0)
    return {
      holds: true,
      message: () => `${name} should not have exactly these ${records.length} records\n${overview(records)}`,
    };
  return {
    holds: false,
    message: () => `${name} should have other records\n${problems.join("\n")}\n${overview(records)}`,
  };
}

export function hasRecordCount(name: string, records: readonly SeenRecord[], count: number): Verdict {
  const holds = records.length === count;
  const claim = holds
    ? `should not have ${count} records, and has`
    : `should have ${count} records, and has ${records.length}`;
  return { holds, message: () => `${name} ${claim}\n${overview(records)}` };
}

function listed(expected: ExpectedRecord): string {
  return Object.entries(expected)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `  ${name}: ${shown(value)}`)
    .join("\n");
}

function placeOf({ offset, partition }: SeenRecord): string {
  return `at partition ${partition}, offset ${offset}`;
}

function lineOf({ decoded, headers, key, offset, partition, value }: SeenRecord): string {
  const named = headers.map((header) => ` ${header.key}=${shownBytes(header.value)}`).join("");
  return `  ${partition}:${offset}  ${shown(decoded?.key ?? key)}  ${shown(decoded?.value ?? value)}${named}`;
}

function overview(records: readonly SeenRecord[]): string {
  if (records.length === 0) return "It is empty.";
  const shownRecords = records.slice(-shownRecordsMax);
  const left = records.length - shownRecords.length;
  return `It has (partition:offset, key, value, headers)\n${left > 0 ? `  … ${left} before\n` : ""}${shownRecords.map(lineOf).join("\n")}`;
}
