// A button that lets the service watch a topic or a group, and its findings.
import { useState } from "preact/hooks";
import { useAnswer } from "../lib/answer.ts";
import { Button } from "./button.tsx";
import { FailureNotice, Notice } from "./notice.tsx";
import { sentence, Words } from "./words.tsx";

const levels = { ok: "ok", warning: "warn", problem: "bad" } as const;

export function Diagnosis({
  label,
  name,
  path,
}: {
  label: string;
  name: string;
  path: "api/topic-hot" | "api/group-why";
}) {
  const [asked, setAsked] = useState<string | null>(null);
  const { failure, isLoading, reload, value } = useAnswer(asked === name ? path : null, { name });
  const start = (): void => {
    if (asked !== name) setAsked(name);
    else if (!isLoading) reload();
  };
  return (
    <section class="stack tight" aria-live="polite">
      <div>
        <Button onClick={start}>{isLoading ? "Watching for 10 seconds …" : label}</Button>
      </div>
      {failure !== null && <FailureNotice failure={failure} />}
      {!isLoading &&
        failure === null &&
        value?.findings.map(({ level, nextStep, text }) => (
          <Notice key={text} level={levels[level]}>
            <p>
              <Words text={sentence(text)} />
            </p>
            {nextStep !== null && (
              <p>
                <Words text={sentence(nextStep)} />
              </p>
            )}
          </Notice>
        ))}
    </section>
  );
}
