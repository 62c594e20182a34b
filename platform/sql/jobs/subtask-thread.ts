// Runs a subtask that is not the first one of its job, in a thread of its own. It has neither sinks nor a state store: its results, and what it has changed in
// its state, go to the first subtask.
import { type Clock, type Disk, type Logger, type Random, type Timers, unlessAborted } from "@blumfeld/core/base";
import type { Connectors } from "../connectors/index.ts";
import { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import { type DividedOperators, type ObjectForms, shareChangeBlocks, shareRestoreSteps } from "../operators/index.ts";
import { repeat } from "../repeat.ts";
import { JobHost } from "./job-host.ts";
import { dividedOperators, type RunnablePlan, type StatementPlan } from "./runnable-plan.ts";
import { ScratchFolder, subtaskScratch } from "./scratch-folder.ts";
import { figuresOf } from "./subtask-figures.ts";
import {
  type BeginMessage,
  type InputNews,
  type SubtaskAnswers,
  type SubtaskLink,
  type SubtaskMessage,
  type SubtaskRequest,
  sentError,
} from "./subtask-messages.ts";
import { SubtaskRun } from "./subtask-run.ts";

export interface SubtaskThreadOptions {
  readonly link: SubtaskLink;
  /** Plans the job's statement again. Returns the plan, and the connectors that read in parallel. */
  readonly open: (
    program: unknown,
    login?: ClusterLogin,
  ) => { readonly plan: StatementPlan; readonly connectors: Connectors };
  readonly forms: ObjectForms;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Missing: all records stay in memory. */
  readonly disk?: Disk | undefined;
}

/** How often a subtask reports its figures. It also reports them at each checkpoint. */
const reportMs = 1000;
/** How many blocks of changes one answer has. */
const blocksPerAnswer = 16;

/** Runs the subtask that the first message of the first subtask describes. */
export function serveSubtask(options: SubtaskThreadOptions): void {
  const { link } = options;
  let subtask: ThreadSubtask | null = null;
  // Another subtask may begin earlier, and send rows before this one knows its plan.
  const early: (readonly [from: number, message: SubtaskMessage])[] = [];
  link.onMessage((from, message) => {
    if (subtask !== null) return subtask.onMessage(from, message);
    // The subtask could not begin, so the run has failed. The only answer that the first subtask still waits for is that to `close`.
    if (message.kind === "request") return link.send(0, { kind: "answer", id: message.id, answer: null });
    if (message.kind !== "begin") return void early.push([from, message]);
    try {
      subtask = new ThreadSubtask(options, message);
    } catch (error) {
      return link.send(0, { kind: "failure", error: sentError(error) });
    }
    for (const [sender, each] of early.splice(0)) subtask.onMessage(sender, each);
  });
}

class ThreadSubtask {
  readonly #link: SubtaskLink;
  readonly #begun: Pick<BeginMessage, "operatorNumbers" | "positions">;
  readonly #abort = new AbortController();
  readonly #positions: Map<string, number>;
  readonly #host: JobHost;
  readonly #login: ClusterLogin | undefined;
  readonly #plan: RunnablePlan;
  readonly #divided: DividedOperators;
  readonly #run: SubtaskRun;
  /** Lets the subtask go on after a checkpoint. Null: it is not paused. */
  #resume: (() => void) | null = null;
  /** The changes of the present checkpoint that are not sent yet. */
  #changes: Iterator<Uint8Array> = [].values();
  readonly #onNoticed = new Map<number, () => void>();
  #noticeCount = 0;
  readonly #scratch: ScratchFolder | undefined;
  /** The messages that have come while the state is restored. Null: it is restored. */
  #early: (readonly [from: number, message: SubtaskMessage])[] | null = [];

  constructor({ clock, disk, forms, link, open, random, timers }: SubtaskThreadOptions, begin: BeginMessage) {
    const { job, operatorNumbers, positions, saved, scratchDirectory, sourceNumbers, subtask } = begin;
    this.#login = job.login && new ClusterLogin(job.login);
    const { connectors, plan: planned } = open(job.program, this.#login);
    this.#link = link;
    this.#begun = { operatorNumbers, positions };
    this.#positions = new Map(positions);
    this.#host = new JobHost({
      ...job,
      login: () => this.#login,
      connectors,
      clock,
      timers,
      random,
      logger: loggerOf(link),
      print() {},
      onGap: (gap) => this.#tell({ gap }),
      onStop: (stop) => this.#tell({ stop }),
      onNotice: (notice) => void this.#tell({ notice }),
    });
    const plan = planned.createJob(this.#host.ofSubtask(subtask, job, []));
    this.#plan = plan;
    this.#divided = dividedOperators(plan, forms);
    if (disk !== undefined && scratchDirectory !== undefined)
      this.#scratch = new ScratchFolder(subtaskScratch(disk, scratchDirectory, subtask.index), forms);
    this.#run = new SubtaskRun(
      {
        ...job,
        scratch: this.#scratch,
        plan,
        clock,
        timers,
        host: this.#host.connector,
        openSource: ({ columns, table }, host) =>
          connectors.of(table).source!(this.#host.secrets.note(table), columns, host),
      },
      {
        signal: this.#abort.signal,
        positions: this.#positions,
        sourceNumber: (place) => sourceNumbers[place]!,
        fail: (error) => this.#fail(error),
        send: (to, message) => link.send(to, message),
      },
    );
    this.#run.memory.watch();
    this.#run.openSources(plan.divided!.sharedSources);
    const reports = repeat(timers, reportMs, () => this.#report());
    this.#abort.signal.addEventListener("abort", () => reports.cancel());
    this.#restoreAndRead(begin.share, saved).then(
      () => link.send(0, { kind: "allIsRead" }),
      (error: unknown) => this.#fail(error),
    );
  }

  async #restoreAndRead(share: BeginMessage["share"], saved: BeginMessage["saved"]): Promise<void> {
    let reading: Promise<void>;
    try {
      await this.#run.restore(shareRestoreSteps(this.#divided, share));
      reading = this.#run.run((place) => saved.get(place)!);
    } catch (error) {
      this.#fail(error);
      throw error;
    } finally {
      const early = this.#early!;
      this.#early = null;
      for (const [from, message] of early) this.onMessage(from, message);
    }
    return reading;
  }

  onMessage(from: number, message: SubtaskMessage): void {
    if (this.#early !== null) return void this.#early.push([from, message]);
    switch (message.kind) {
      case "rows":
      case "acknowledgement":
        return this.#run.receive(from, message);
      case "request":
        return void this.#answer(message.request).then(
          (answer) => this.#link.send(0, { kind: "answer", id: message.id, answer }),
          (error: unknown) => this.#fail(error),
        );
      case "resume":
        this.#resume?.();
        this.#resume = null;
        return;
      case "login":
        this.#login!.data = message.login;
        return;
      case "noticed":
        this.#onNoticed.get(message.id)!();
        this.#onNoticed.delete(message.id);
        return;
      case "endSources":
        return this.#run.endSources();
    }
  }

  async #answer(request: SubtaskRequest): Promise<SubtaskAnswers[keyof SubtaskAnswers]> {
    if (request.name !== "close") this.#abort.signal.throwIfAborted();
    switch (request.name) {
      case "pause":
        this.#resume ??= this.#run.pause();
        return null;
      case "drain":
        return this.#run.drain(request.watermarks);
      case "snapshot": {
        const { operatorNumbers, positions } = this.#begun;
        this.#report();
        this.#changes = shareChangeBlocks(this.#divided, (index) => operatorNumbers[index]!);
        return { positions: [...this.#positions].filter(([split, position]) => position !== positions.get(split)) };
      }
      case "changes":
        return Array.from({ length: blocksPerAnswer }, () => this.#changes.next()).flatMap(({ done, value }) =>
          done ? [] : [value],
        );
      case "stored":
        for (const { source } of this.#run.sources.values()) await source.saved?.();
        return null;
      case "close":
        this.#report();
        this.#abort.abort();
        await this.#run.close();
        this.#run.memory.release();
        await this.#scratch?.remove();
        return null;
    }
  }

  #tell(news: InputNews): Promise<void> {
    const id = this.#noticeCount++;
    const noticed = new Promise<void>((resolve) => this.#onNoticed.set(id, resolve));
    this.#link.send(0, { kind: "notice", id, news });
    return unlessAborted(noticed, this.#abort.signal);
  }

  #report(): void {
    this.#link.send(0, { kind: "report", figures: figuresOf(this.#plan, this.#run), ...this.#host.takeCounts() });
  }

  #fail(error: unknown): void {
    if (this.#abort.signal.aborted) return;
    this.#abort.abort(error);
    this.#link.send(0, { kind: "failure", error: sentError(error) });
  }
}

/** A logger whose warnings and errors go to the log of the first subtask. */
function loggerOf(link: SubtaskLink): Logger {
  const warn = (fields: object, text: string): void =>
    link.send(0, { kind: "warning", text, cause: "err" in fields ? sentError(fields.err) : null });
  const logger: Logger = { debug() {}, info() {}, warn, error: warn, child: () => logger };
  return logger;
}
