// What the pages say about the users of topics: links to them, their lag, and why some may be missing.
import type { Failure, Lag, Subject, TableSubject, UserName } from "../../contract/index.ts";
import { formatAddress } from "../lib/address.ts";
import { bytes, count } from "../lib/numbers.ts";
import { hrefOf } from "../lib/things.ts";
import { duration } from "../lib/time.ts";
import { Notice } from "./notice.tsx";
import { sentence, Words } from "./words.tsx";

export function subjectHref(subject: Subject | TableSubject): string {
  if (subject.kind === "table") return formatAddress(["tables"], { name: subject.name });
  return subject.kind === "job" ? formatAddress(["job"], { id: subject.id }) : hrefOf(subject);
}

export const pipelineHref = (name: string): string => formatAddress(["pipeline"], { q: name });

export function UserLink({ user: { about, name, role } }: { user: UserName }) {
  const title = `${role} ${name}`;
  return about === null ? (
    <span title={title}>{name}</span>
  ) : (
    <a href={subjectHref(about)} title={title}>
      {name}
    </a>
  );
}

/** The lag in the first unit that is known: records, bytes of a database's log, or time. */
export const lagText = (lag: Lag): string =>
  lag.records !== null ? count(lag.records) : lag.bytes !== null ? bytes(lag.bytes) : duration(lag.ms ?? 0);

export function Gaps({ gaps }: { gaps: readonly Failure[] }) {
  const messages = gaps.flatMap(({ code, message }) => (code === "READING" ? [] : message));
  if (messages.length === 0) return null;
  return (
    <Notice level="warn">
      {messages.map((message) => (
        <p key={message}>
          <Words text={sentence(message)} />
        </p>
      ))}
    </Notice>
  );
}
