// Runs a connector for change data capture without a worker, and keeps copies of its tables as two kinds of consumers
// would: one that goes by the order of the records, and one that goes by their positions in the database's log.
import {
  type Config,
  type Position,
  RetriableError,
  type SentMark,
  type SourceConnector,
  type SourceRecord,
  type SourceTask,
} from "@blumfeld/connect";
import { checkValue } from "@blumfeld/connect/data/check-value.ts";
import { startConnector } from "@blumfeld/connect/embedded";
import { comparePositions, type LogPosition, positionOf } from "@blumfeld/connectors/base/log-position.ts";
import { MemoryNoticeBoard } from "@blumfeld/service";
import { expect, vi } from "vitest";
import { silentLogger } from "../../../support/connect/connector-lab.ts";

type Fields = Readonly<Record<string, unknown>>;
interface Envelope {
  readonly op: string;
  /** MongoDB's documents are JSON strings. */
  readonly after: Fields | string | null;
}

/** Repeats `check` until it throws no more. The limit only ends a test that would hang. */
export const eventually = <Result>(check: () => Promise<Result> | Result): Promise<Result> =>
  vi.waitFor(check, { timeout: 120_000, interval: 50 });

const textOf = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? Number(each) : each));
const sorted = (rows: readonly unknown[]): string[] => rows.map(textOf).sort();

export class FollowedCopy implements AsyncDisposable {
  readonly records: SourceRecord[] = [];
  readonly board = new MemoryNoticeBoard();
  /** The error with which the task has failed. */
  failure: Error | null = null;
  /** Called with the records of each poll. The next poll waits for it. */
  onPolled: (records: readonly SourceRecord[]) => Promise<void> | void = () => {};
  readonly #connector: SourceConnector;
  #config: Config;
  #sent: SentMark | null = null;
  /** The task's last error, also if it has tried again afterwards. */
  #lastError: unknown = null;
  #offsets: { last: Position | null; milestone: Position | null } = { last: null, milestone: null };
  #running: { readonly task: SourceTask; readonly stop: AbortController; readonly done: Promise<void> } | null = null;

  constructor(connector: unknown, config: Config) {
    this.#connector = connector as SourceConnector;
    this.#config = config;
  }

  /** Starts the task at its last offset, and resolves when it has stored its first one. */
  async start(settings: Config = {}): Promise<this> {
    await this.stop();
    this.#config = { ...this.#config, ...settings };
    this.failure = null;
    this.#lastError = null;
    const started = await startConnector(this.#connector, this.#config, silentLogger);
    const stop = new AbortController();
    const task = await this.#connector.startTask({
      connector: "shop",
      task: 0,
      ...started.taskSettings({}),
      logger: silentLogger,
      notices: this.board,
      destinations: { topicOf: ({ topic }) => topic, isCompacted: async () => false },
      signal: stop.signal,
      offsets: async () => [this.#offsets.last],
      sentMark: () => this.#sent,
    });
    this.#sent = null;
    this.#running = { task, stop, done: this.#pump(task, stop.signal) };
    await eventually(() => expect(this.#offsets.milestone ?? this.failure).not.toBeNull());
    return this;
  }

  async #pump(task: SourceTask, signal: AbortSignal): Promise<void> {
    while (!signal.aborted)
      try {
        const polled = await task.poll();
        const sent = polled.filter(({ isOffsetOnly }) => isOffsetOnly !== true);
        for (const { value, valueSchema } of sent) if (valueSchema !== null) checkValue(valueSchema, value);
        this.records.push(...sent);
        this.#offsets.last = polled.at(-1)?.sourceOffset ?? this.#offsets.last;
        if (polled.some(({ isMilestone }) => isMilestone)) this.#offsets.milestone = this.#offsets.last;
        await this.onPolled(sent);
      } catch (error) {
        this.#lastError = error;
        if (error instanceof RetriableError) continue;
        this.failure = error as Error;
        return;
      }
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = null;
    running?.stop.abort();
    await running?.done;
    await running?.task.close?.();
  }

  /** Ends the task as a crash at the worst moment does: only the offsets of milestones are stored. */
  async kill(): Promise<void> {
    await this.stop();
    this.#offsets.last = this.#offsets.milestone;
  }

  /** Like `kill`, and tells the next task how far this one has sent, as a worker does. */
  async killWithMark({ isExact }: Pick<SentMark, "isExact">): Promise<void> {
    await this.stop();
    this.#sent = { offset: this.#offsets.last!, isExact };
    await this.kill();
  }

  /** The offset that the worker would store now. */
  get offset(): Position | null {
    return this.#offsets.last;
  }

  get status(): string | null {
    return this.#running!.task.report!().notice;
  }

  /** The texts of the stored notices about a table, one in each line. */
  notices(table: string): string {
    const own = this.board.list().filter((notice) => notice.table?.endsWith(`.${table}`));
    return own.map(({ text }) => text).join("\n");
  }

  /** Asks for a reading, and returns the function that waits for its end. */
  async request(table: string, isRowsOnly = false) {
    const { id } = await eventually(async () => {
      const outcome = await this.#running!.task.resyncs!.request({ table, isRowsOnly });
      if ("reason" in outcome) throw new Error(`${outcome.message} The task's last error: ${this.#lastError}`);
      return outcome;
    });
    return () =>
      eventually(() => {
        const progress = this.#running!.task.resyncs!.list().find((each) => each.id === id);
        expect(progress?.state, String(this.failure)).toMatch(/done|failed/);
        return progress!;
      });
  }

  async resync(table: string): Promise<void> {
    expect(await (await this.request(table))()).toMatchObject({ state: "done", error: null });
  }

  of(table: string): SourceRecord[] {
    return this.records.filter(({ topic, value }) => topic.endsWith(`.${table}`) && value !== null);
  }

  operations(table: string): string {
    return this.of(table)
      .map(({ value }) => (value as Envelope).op)
      .join("");
  }

  /** Waits until both kinds of copies have the rows that `read` returns, and no notice names the table. */
  expectEqual(table: string, read: () => Promise<readonly unknown[]>): Promise<void> {
    return eventually(async () => {
      const rows = sorted(await read());
      const found = [this.#rebuilt(table, false), this.#rebuilt(table, true), this.notices(table), this.failure];
      expect(found).toEqual([rows, rows, "", null]);
    });
  }

  #rebuilt(table: string, goesByPosition: boolean): string[] {
    const rows = new Map<unknown, { readonly after: Envelope["after"]; readonly position: LogPosition }>();
    let truncated: LogPosition | undefined;
    const isBefore = (one: LogPosition, other: LogPosition | undefined): boolean =>
      other !== undefined && comparePositions(one, other)! < 0;
    for (const record of this.of(table)) {
      const { after, op } = record.value as Envelope;
      const position = positionOf(record.value)!;
      const key = record.key === null ? record : textOf(record.key);
      if (goesByPosition && (isBefore(position, truncated) || isBefore(position, rows.get(key)?.position))) continue;
      if (op !== "t") rows.set(key, { after: op === "d" ? null : after, position });
      else {
        truncated = position;
        for (const [each, row] of rows) if (!goesByPosition || isBefore(row.position, position)) rows.delete(each);
      }
    }
    const present = [...rows.values()].flatMap(({ after }) => after ?? []);
    return sorted(present.map((row) => (typeof row === "string" ? JSON.parse(row) : row)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
