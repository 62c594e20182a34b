// What every search says besides its hits: how the filter was read, what it has found, and what it could not check.
import type { Filter, Unsearched } from "../../contract/index.ts";
import { formatAddress } from "../lib/address.ts";
import { changeQuery } from "../lib/navigation.ts";
import { count, many } from "../lib/numbers.ts";
import { Notice } from "../parts/notice.tsx";
import { meantExpression } from "./filter-text.ts";
import type { ReaderState, RecordReader } from "./reader.ts";
import { placeOf } from "./rows.ts";

export function FilterReading({ filter }: { filter: Filter | undefined }) {
  if (filter === undefined) return null;
  const { text } = filter;
  const meant = text === undefined ? null : meantExpression(text);
  const change = (q: string | undefined, as?: string) => () =>
    changeQuery({ q, as, at: undefined, stopped: undefined, open: undefined });
  return (
    <p class="muted small filter-reading">
      {text === undefined
        ? "Read as an expression."
        : `Read as text in keys, values and headers, ${text === text.toLowerCase() ? "in any case" : "in this case"}.`}{" "}
      <button
        type="button"
        class="link"
        onClick={
          text === undefined ? change(filter.expression, "text") : meant ? change(meant) : change(text, "expression")
        }
      >
        {text === undefined ? "Search for it as text" : meant ? `Did you mean ${meant}?` : "Run it as an expression"}
      </button>
    </p>
  );
}

/** The sentence with the outcome of a search. */
export function searchAnswer(reader: RecordReader, state: ReaderState, found: number): string {
  const { failure, isComplete, isReading, unsearched } = state;
  if (found > 0) return `${many(found, "record")} found`;
  if (isReading) return "Searching …";
  if (failure !== null) return "The search has failed";
  if (!isComplete) return reader.isResumed ? "This search was stopped before" : "No hit so far";
  const left = unsearched.reduce((sum, one) => sum + one.count, 0);
  if (left > 0) return `No hit, but ${many(left, "record")} could not be searched`;
  return reader.isResumed ? "Nothing more found: the rest was read" : "Nothing found: everything was read";
}

const linesMax = 4;

export function UnsearchedNotice({ unsearched }: { unsearched: readonly Unsearched[] }) {
  if (unsearched.length === 0) return null;
  return (
    <Notice level="warn">
      {unsearched.slice(0, linesMax).map((one) => (
        <p key={`${one.topic} ${one.reason}`}>
          {many(one.count, "record")} of {one.topic} could not be searched, {one.count === 1 ? "at" : "such as"}{" "}
          <a
            href={formatAddress(["topics", one.topic], {
              p: String(one.partition),
              offset: String(one.offset),
              open: placeOf(one),
            })}
          >
            {one.partition} @ {count(one.offset)}
          </a>
          : {one.reason}.
        </p>
      ))}
      {unsearched.length > linesMax && <p>And {many(unsearched.length - linesMax, "more reason")}.</p>}
    </Notice>
  );
}
