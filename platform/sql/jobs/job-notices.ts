// The notices of a job. They are stored with its state, so they last as long as its checkpoints and savepoints do.

import type { PositionGap } from "@blumfeld/client";
import { type Clock, type Logger, sum, unlessAborted } from "@blumfeld/core/base";
import {
  CrashWatch,
  DropNotice,
  divergedSubject,
  type NoticeBoard,
  type NoticeInit,
  NoticeStore,
  passingNotices,
  raiseGap,
  type ShownNotice,
  withTexts,
} from "@blumfeld/service/notices";
import type { StateStore } from "@blumfeld/state";
import type { ConnectedTable, ConnectorHost, TableStop } from "../connectors/connector.ts";
import { positionText, type RecordPosition } from "../connectors/kafka/failed-record.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { JobGuarantee } from "./job-guarantee.ts";
import type { ReasonCount } from "./reason-counts.ts";
import type { Step, StepMarker } from "./step-marker.ts";

export interface JobNoticesOptions {
  /** The job's state, which may be opened again after a failed write. */
  readonly state: () => StateStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly hide: (text: string) => string;
  /** Called with each new text, for programs that show no log. */
  readonly onWarning?: ((message: string) => void) | undefined;
}

const owner = "job";
export const heldBackSubject = "held-back";

export class JobNotices {
  readonly drops: DropNotice;
  readonly #options: JobNoticesOptions;
  readonly #reports = new Map<string, { readonly text: string; readonly sinceMs: number }>();
  #store: NoticeStore;
  #isEnded = false;
  #changedCount = 0;
  /** Wakes those that wait for the dismissal of a notice. */
  readonly #waiting: (() => void)[] = [];

  constructor(options: JobNoticesOptions) {
    this.#options = options;
    this.#store = this.#open(new Checkpoints(options.state()).notices);
    this.drops = new DropNotice(this.#boardOf(""), "The job's page in the console and GET /jobs/ID have the reasons.");
  }

  get all(): ShownNotice[] {
    const passing = [...this.#reports].flatMap(([subject, { sinceMs, text }]) =>
      passingNotices(subject, text, sinceMs),
    );
    return [...this.#store.of(owner), ...passing];
  }

  /** Call this when a savepoint has been copied into the job's state. */
  load(): void {
    this.#store = this.#open(new Checkpoints(this.#options.state()).notices);
  }

  readonly onGap = (gap: PositionGap): Promise<void> => this.#raiseGap(this.#boardOf(""), gap);

  /** Returns the watch for a job that may repeat rows without its user's asking, when it has judged the last run. */
  async watchCrashes({ defaultTransaction, guarantee }: JobGuarantee): Promise<CrashWatch | undefined> {
    if (guarantee === undefined) return undefined;
    const { level } = guarantee;
    if (level === "exactly-once" && defaultTransaction === null) return undefined;
    const watch = new CrashWatch(this.#boardOf(""), this.#store.marksOf(owner), "job");
    await watch.onStart(
      level === "exactly-once"
        ? "It had committed a part of a snapshot that was too long for one transaction."
        : (guarantee.reason ?? "A table with a primary key stores a repeated row only once."),
    );
    return watch;
  }

  raise(notice: NoticeInit): Promise<void> {
    return this.#boardOf("").raise(notice);
  }

  onStop({ cause, path, split }: TableStop): Promise<void> {
    const table = path.join(".");
    const text = `The table ${table} has stopped, so the job's results keep its former rows: ${cause}.`;
    return this.#boardOf(`${table}:`).raise({ subject: `stopped:${split}`, kind: "missing", table, text });
  }

  /** Nobody can dismiss a notice of a program that only prints warnings. */
  get areDismissible(): boolean {
    return this.#options.onWarning === undefined;
  }

  /**
   * If the job has ended its process twice, returns a promise that resolves when the notice about that is dismissed.
   * `onReason` gets the notice's text, and null in the end.
   */
  holdBack(marker: StepMarker | undefined, signal: AbortSignal, onReason: (text: string | null) => void) {
    if (marker === undefined || (marker.twiceFatal === undefined && this.#heldBack === undefined)) return null;
    const wait = async (): Promise<void> => {
      if (marker.twiceFatal !== undefined) await this.#onFatalStep(marker.twiceFatal);
      marker.close();
      for (let text = this.#heldBack; text !== undefined; text = this.#heldBack) {
        onReason(text);
        await unlessAborted(this.#nextDismissal(), signal);
      }
      onReason(null);
    };
    return wait();
  }

  #onFatalStep({ from, split, to }: Step): Promise<void> {
    const records = to > 0 ? `the positions ${Math.max(from, 0)} to ${to}` : "the same records";
    const text = `The gateway has ended twice while this job processed ${records} of ${split}. The job is held back so that the others can run, and its results lack all records from there on. These records cannot be skipped. Apply a changed query, or restart the gateway with a corrected function or a larger heap, and then dismiss this notice.`;
    return this.raise({ subject: heldBackSubject, kind: "missing", text });
  }

  get #heldBack(): string | undefined {
    return this.#store.of(owner).find(({ subject }) => subject === heldBackSubject)?.text;
  }

  #nextDismissal(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** The notice does not quote the error, which may quote the record. */
  onSkip(record: RecordPosition): Promise<void> {
    const text = `The job has skipped records of ${record.topic} at which it fails, so its results lack them. The last one is in ${positionText(record)}; the log has each one with its error.`;
    return this.#boardOf("").raise({ subject: `skipped:${record.topic}`, kind: "missing", text });
  }

  /** Takes all counts of changed values. A dismissed notice returns only if more values are changed. */
  async onChanges(changes: readonly ReasonCount[]): Promise<void> {
    const changedCount = sum(changes, ({ count }) => count);
    if (changedCount === this.#changedCount) return;
    const reasons = changes.map(({ reason }) => reason).join("; ");
    const text = `The job has changed values that do not fit their types, so its results may be wrong: ${reasons}. Use types that fit, in its query or in a CREATE TABLE for its input, and create the materialized table again.`;
    if (!this.all.some((notice) => notice.text === text))
      await this.raise({ subject: "changed-values", kind: "doubtful", text });
    this.#changedCount = changedCount;
  }

  /** Returns the host with the notices of this table. Its getter `login` stays a getter. */
  hostOf<Host extends ConnectorHost>(host: Host, { applied, path }: Pick<ConnectedTable, "applied" | "path">): Host {
    const prefix = `${path.join(".")}:`;
    const notices = this.#boardOf(prefix);
    const own: Pick<ConnectorHost, "notices" | "onReport" | "onGap"> = {
      notices,
      onReport: (task, text) => this.#report(`${prefix}task-${task}`, text),
      // A new reading repairs the gaps of a table whose rows the job keeps, but not those of another one on its topic.
      onGap: applied === undefined ? host.onGap : (gap) => this.#raiseGap(notices, gap),
    };
    return Object.assign(Object.defineProperties({}, Object.getOwnPropertyDescriptors(host)), own) as Host;
  }

  /** For a job that is ahead of a copy, this resolves only when the notice is dismissed. */
  async #raiseGap(board: NoticeBoard, gap: PositionGap): Promise<void> {
    if (!this.areDismissible) return raiseGap(board, gap, { continuation: "Reading continues there." });
    await raiseGap(board, gap);
    while (board.list().some(({ subject }) => subject === divergedSubject(gap))) await this.#nextDismissal();
  }

  /** A board whose subjects begin with `prefix`. Repairs are left out: those of connectors name a Connect worker's. */
  #boardOf(prefix: string): NoticeBoard {
    const { hide, onWarning } = this.#options;
    return {
      raise: async ({ repair: _repair, resync: _resync, ...given }) => {
        const notice = withTexts({ ...given, subject: prefix + given.subject }, hide);
        const isNew = !this.#store.of(owner).some(({ text }) => text === notice.text);
        await this.#store.boardOf(owner).raise(notice);
        if (isNew) onWarning?.(notice.text);
      },
      withdraw: async (subject) => void (await this.dismiss(prefix + subject)),
      list: () =>
        this.#store
          .of(owner)
          .flatMap((one) =>
            one.subject.startsWith(prefix) ? { ...one, subject: one.subject.slice(prefix.length) } : [],
          ),
    };
  }

  /** Shows what a connector's task reports about itself, until it reports something else. */
  #report(subject: string, text: string | null): void {
    const { clock, hide } = this.#options;
    const sinceMs = this.#reports.get(subject)?.sinceMs ?? Math.round(clock.wallMs());
    if (text === null) this.#reports.delete(subject);
    else this.#reports.set(subject, { text: hide(text), sinceMs });
  }

  /** Null dismisses all stored notices. Resolves with their subjects. */
  async dismiss(subject: string | null): Promise<string[]> {
    const dismissed = await this.#store.dismiss(owner, subject);
    for (const wake of this.#waiting.splice(0)) wake();
    return dismissed.map((notice) => notice.subject);
  }

  /** Call this before the job's state is closed. `isShown`: whether the job that has ended still shows its notices. */
  end(isShown: boolean): void {
    this.#isEnded = true;
    this.#reports.clear();
    if (!isShown) this.#store = this.#open(null);
  }

  #open(text: string | null): NoticeStore {
    const { clock, logger, state } = this.#options;
    const save = (saved: string): void => {
      if (!this.#isEnded) new Checkpoints(state()).notices = saved;
    };
    const flush = async (): Promise<void> => (this.#isEnded ? undefined : state().flush());
    return NoticeStore.inDocument({ text, save, flush }, { clock, logger });
  }
}
