// The dialog in which the user confirms a change. It shows what will happen, what is lost, who is affected, the command that does the same, and how to take the
// change back.
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { ApplyEnd, ApplyLine, Change, Failure, Plan } from "../../contract/index.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { say } from "./announce.tsx";
import { useApply, usePlan } from "./change-plan.ts";
import { Dialog } from "./dialog.tsx";
import { FailureNotice, Notice, Waiting } from "./notice.tsx";
import { PlanView } from "./plan-view.tsx";

interface ChangeSheetProps {
  title: string;
  /** The change that the form describes; null as long as the form is not complete. */
  change: Change | null;
  /** The word on the button that applies the change. */
  verb: string;
  onClose: () => void;
  onDone?: (end: ApplyEnd) => void;
  /** Called when the change was refused as a whole, so that nothing was changed. */
  onFailure?: (failure: Failure) => void;
  /** The fields that the user fills in. After every edit, the plan below these fields is made again. */
  children?: ComponentChildren;
  isWide?: boolean;
  /** What the form still lacks, to be shown while `change` is null. */
  missing?: string;
}

export function ChangeSheet({
  title,
  change,
  verb,
  onClose,
  onDone,
  onFailure,
  children,
  isWide,
  missing,
}: ChangeSheetProps) {
  const { plan: asked, failure, isPlanning, replan } = usePlan(change);
  const [typed, setTyped] = useState("");
  const applying = useApply((end) => {
    if (end.outcome !== "done") return;
    say(end.text);
    onDone?.(end);
    onClose();
  });
  // A plan that has replaced an outdated one is for the form as it was. An edit also stops a change that has not begun.
  useLayoutEffect(() => applying.forget(), [JSON.stringify(change)]);
  const planAgain = (): void => {
    applying.forget();
    replan();
  };
  // The user has confirmed the old plan by typing a text, and has to type it again for the new plan.
  useEffect(() => setTyped(""), [applying.newPlan]);
  const refusal = failure ?? (applying.end?.outcome === "failed" ? applying.failures[0]?.error : undefined);
  useEffect(() => refusal && onFailure?.(refusal), [refusal]);
  const environment = useStore(session).value?.cluster?.environment ?? null;
  const plan = applying.newPlan ?? asked;
  const isLoss = plan !== null && (plan.lost !== null || plan.effects.some((effect) => effect.level === "loss"));
  const isTyped = plan?.typed === null || typed === plan?.typed;
  const isReady =
    plan !== null && plan.id !== null && isTyped && !isPlanning && !applying.isRunning && applying.end === null;
  const waits = (plan?.waitsFor.length ?? 0) > 0;

  // Whether the change has begun, so that it can no longer be stopped. During the countdown, or while it waits for members to leave their group, it has not
  // begun yet.
  const isWorking =
    applying.isRunning && applying.line !== null && !/countdown|waiting|replanned/.test(applying.line.kind);
  const cancel = (): void => {
    if (!applying.isRunning) return onClose();
    // A plan that was stopped cannot be applied again. So the service is asked for a new one, which shows the cluster as it is now.
    planAgain();
  };

  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (isReady && plan?.id) applying.apply(plan.id, plan.typed === null ? undefined : typed);
  };
  return (
    <Dialog
      title={
        <>
          {title}{" "}
          {environment !== null && (
            <span class={`badge ${environment === "production" ? "production" : ""}`}>{environment}</span>
          )}
        </>
      }
      onClose={onClose}
      isWide={isWide}
      footer={
        <>
          {applying.isRunning && applying.line !== null && <Progress line={applying.line} />}
          <button type="button" class="button" disabled={isWorking} onClick={cancel}>
            {applying.isRunning ? "Stop" : applying.end !== null ? "Close" : "Cancel"}
          </button>
          <button type="submit" form="change-form" class={`button ${isLoss ? "danger" : "main"}`} disabled={!isReady}>
            {waits ? `${verb} when they have left` : verb}
            {plan !== null && plan.delayMs > 0 && ` (${Math.round(plan.delayMs / 1000)} s to stop it)`}
          </button>
        </>
      }
    >
      <form id="change-form" class="stack" onSubmit={onSubmit}>
        {children && (
          <fieldset class="stack bare" disabled={isWorking}>
            {children}
          </fieldset>
        )}
        {applying.failure !== null && applying.newPlan !== null && <FailureNotice failure={applying.failure} />}
        {change === null && missing !== undefined && <p class="muted">{missing}</p>}
        {failure !== null && <FailureNotice failure={failure} retry={replan} />}
        {plan === null && isPlanning && <Waiting lines={3} />}
        {plan !== null && <PlanView plan={plan} isOld={isPlanning} />}
        {plan !== null && plan.typed !== null && <TypedName plan={plan} typed={typed} onInput={setTyped} />}
        {applying.failure !== null && applying.newPlan === null && (
          <FailureNotice failure={applying.failure} retry={planAgain} />
        )}
        {applying.failures.map(({ about, error }) => (
          <Notice key={about} level="bad">
            <strong>{about}</strong>: {error.message}
          </Notice>
        ))}
        {applying.end !== null && applying.end.outcome !== "done" && (
          <Notice
            level={applying.end.outcome === "failed" ? "bad" : "warn"}
            action={
              <button type="button" class="button small" onClick={planAgain}>
                Plan again
              </button>
            }
          >
            {applying.end.text}
          </Notice>
        )}
      </form>
    </Dialog>
  );
}

function TypedName({ plan, typed, onInput }: { plan: Plan; typed: string; onInput: (text: string) => void }) {
  return (
    <label class="label">
      <span>
        Type <code>{plan.typed}</code> to continue
      </span>
      <input
        class="field data"
        autocomplete="off"
        spellcheck={false}
        value={typed}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  );
}

function Progress({ line }: { line: ApplyLine }) {
  const words =
    line.kind === "countdown"
      ? `Begins in ${Math.ceil(line.leftMs / 1000)} s`
      : line.kind === "waiting"
        ? `Waiting for ${line.for.length} ${line.for.length === 1 ? "member" : "members"} to leave`
        : line.kind === "step"
          ? `${line.text} (${line.done} of ${line.total})`
          : "";
  return (
    <p class="grow" role="status">
      {words}
    </p>
  );
}
