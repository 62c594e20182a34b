// Reads the changes of a MySQL or MariaDB server for the Connect task. Each connection is a run of its own; after a lost connection, a new run begins.

import type { TaskReport } from "@blumfeld/connect";
import { unlessAborted } from "@blumfeld/core/base";
import type { ChangeReader, ReaderRun } from "../../cdc/index.ts";
import { type HistoryTopic, historyTopic, noHistory } from "../history/history-topic.ts";
import type { LogStart } from "../position/log-position.ts";
import { explained } from "./problems.ts";
import { Run } from "./run.ts";
import type { MysqlReaderOptions } from "./run-parts.ts";
import { Sessions } from "./sessions.ts";

export class MysqlReader implements ChangeReader {
  readonly #options: MysqlReaderOptions;
  readonly #serverId: number;
  #topic: HistoryTopic | null = null;
  #run: Run | null = null;
  /** Whether a run of this task has got past its snapshot. Later runs only connect again, so `snapshot.mode=always` takes no further snapshot. */
  #hasStarted = false;

  constructor(options: MysqlReaderOptions) {
    this.#options = options;
    this.#serverId = options.settings.get("database.server.id") ?? 5400 + Math.floor(Math.random() * 1000);
  }

  async run(run: ReaderRun): Promise<void> {
    const { config, login } = this.#options;
    const sessions = new Sessions(login, config, run.signal);
    const at: { start: LogStart | null } = { start: null };
    try {
      this.#run = new Run(this.#options, run, sessions, this.#history(), this.#serverId);
      const reading = this.#run.read(this.#hasStarted, at);
      // When the task ends, nobody takes records from the queue any more. A reader that waits for room there would wait forever, so the end of the task ends
      // this wait too.
      await unlessAborted(reading, run.signal);
    } catch (error) {
      throw explained(error, at.start);
    } finally {
      this.#hasStarted ||= at.start !== null;
      sessions.close();
    }
  }

  report(): TaskReport {
    const delaySeconds = this.#run?.delaySeconds ?? null;
    const help = "How old the change is that the connector has read last, in seconds; 0 if there is nothing newer.";
    const measures = delaySeconds === null ? [] : [{ name: "blumfeld_cdc_delay_seconds", help, value: delaySeconds }];
    return { notice: null, measures };
  }

  #history(): HistoryTopic {
    const { config, history, isDryRun, logger, ownerLogin } = this.#options;
    this.#topic ??= isDryRun === true ? noHistory : (history ?? historyTopic(config, logger, ownerLogin));
    return this.#topic;
  }

  async close(): Promise<void> {
    await this.#topic?.close();
  }
}
