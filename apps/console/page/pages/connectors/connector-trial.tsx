// Lets the Connect worker try a configuration: whether it reaches its system, and what it would write.
import { useState } from "preact/hooks";
import type { ConnectorForm, ConnectorTry, FailedTry } from "../../../contract/index.ts";
import { failureOf, post, RequestFailed } from "../../lib/api.ts";
import { many } from "../../lib/numbers.ts";
import { FailureNotice, Notice } from "../../parts/notice.tsx";

type Purpose = "connection" | "records";

interface Outcome {
  readonly purpose: Purpose | null;
  readonly result: ConnectorTry | null;
  readonly failure: FailedTry | null;
}

const none: Outcome = { purpose: null, result: null, failure: null };

/** An outcome is shown only as long as the configuration is the one that was tried. */
export function useTrial(name: string, config: Readonly<Record<string, string>>) {
  const key = JSON.stringify(config);
  const [state, setState] = useState({ ...none, key });
  const run = async (purpose: Purpose): Promise<void> => {
    const running = { ...none, key, purpose };
    setState(running);
    const outcome = await post("api/connector-try", { name, config }).then(
      (result) => ({ result }),
      (error: unknown) => {
        const fields = error instanceof RequestFailed ? (error.body as FailedTry | null)?.fields : [];
        return { failure: { ...failureOf(error), fields } };
      },
    );
    setState((old) => (old === running ? { ...running, ...outcome } : old));
  };
  return { ...(state.key === key ? state : none), run };
}

export function Trial({ form, trial }: { form: ConnectorForm; trial: ReturnType<typeof useTrial> }) {
  const { failure, purpose, result, run } = trial;
  const isRunning = purpose !== null && result === null && failure === null;
  const button = (own: Purpose, label: string, running: string) => (
    <button type="button" class="button" disabled={form.errorCount > 0} onClick={() => isRunning || void run(own)}>
      {isRunning && purpose === own ? running : label}
    </button>
  );
  const blamed = failure?.fields ?? [];
  return (
    <section class="stack tight">
      <div class="row wrap">
        {form.hasConnection === true && button("connection", "Test connection", "Testing …")}
        {button("records", "Try", "Trying …")}
        <span class="muted">
          Try shows what it would write. Nothing is written.
          {form.isSink === true && " A sink's connection is not tested until the connector starts."}
        </span>
      </div>
      <div class="stack tight" role="status">
        {failure !== null && blamed.length === 0 && <FailureNotice failure={failure} />}
        {blamed.length > 0 && <Notice level="bad">It has failed. Check {blamed.join(" and ")}.</Notice>}
        {result !== null && result.records.length === 0 && (
          <Notice level="warn">
            It found nothing to write: there are no rows, or the system has not responded in time.
          </Notice>
        )}
        {result !== null && result.records.length > 0 && purpose === "connection" && (
          <Notice level="ok">The connection works: {many(result.records.length, "record")} read.</Notice>
        )}
      </div>
      {result !== null && result.records.length > 0 && purpose === "records" && (
        <ul class="lines boxed">
          {result.records.map((record, index) => (
            <li key={index} class="data">
              <span>{record.topic}</span>
              <span class="cut">{record.key}</span>
              <span class="cut grow">{record.value}</span>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
