// Parts that the pages of a job and of a query share.
import type { JobReasonCount } from "../../../contract/index.ts";
import { many } from "../../lib/numbers.ts";
import { Notice } from "../../parts/notice.tsx";

export function Reasons({ counts, fate, noun }: { counts: readonly JobReasonCount[]; noun: string; fate: string }) {
  return (
    <>
      {counts.map(({ count: times, reason, sample }) => (
        <Notice key={reason} level="warn">
          {many(times, noun)} {fate}: {reason}
          {sample !== "" && <pre class="data trace">{sample}</pre>}
        </Notice>
      ))}
    </>
  );
}

/** Shows nothing for an empty text. */
export function TextCard({ text, title }: { title: string; text: string | null }) {
  if (!text) return null;
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
      </header>
      <pre class="data trace whole">{text}</pre>
    </section>
  );
}
