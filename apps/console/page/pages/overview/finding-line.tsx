// The result of one check: what is wrong, what to do, and a link to the page where it can be seen.
import type { Finding } from "../../../contract/index.ts";
import { type Level, Mark } from "../../parts/notice.tsx";
import { subjectHref } from "../../parts/topic-users.tsx";
import { sentence, Words } from "../../parts/words.tsx";

const levels: Record<Finding["level"], Level> = { ok: "ok", warning: "warn", problem: "bad" };

export function FindingLine({ finding }: { finding: Finding }) {
  const { about, text, nextStep, check, level } = finding;
  return (
    <li>
      <Mark level={levels[level]} />
      <span class="grow">
        <Words text={sentence(text)} />
        {nextStep !== null && (
          <span class="muted block">
            <Words text={sentence(nextStep)} />
          </span>
        )}
      </span>
      {about !== null && (
        <a href={subjectHref(about)} aria-label={`Look at ${about.name || check}`}>
          Look
        </a>
      )}
    </li>
  );
}
