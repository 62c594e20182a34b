// Two brokers and a folder for one round of a measure, with the processes that copy between them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mustRun, type Service, startService } from "../../compat/runner/process.ts";
import { readyBatch } from "../load/frames.ts";
import { type ProducePlan, ProduceRequests } from "../load/produce-requests.ts";
import { blum } from "../service-process.ts";
import { type Subject, startSubject } from "../subject.ts";

export const recordBytes = 1000;

export class TwoClusters implements AsyncDisposable {
  readonly source: Subject;
  readonly target: Subject;
  readonly folder = mkdtempSync(join(tmpdir(), "blumfeld-standby-"));
  readonly #copiers: Service[] = [];

  private constructor(source: Subject, target: Subject) {
    this.source = source;
    this.target = target;
  }

  static async start(): Promise<TwoClusters> {
    return new TwoClusters(await startSubject("blumfeld"), await startSubject("blumfeld"));
  }

  /** The process is killed at the end of the round. */
  keep(copier: Service): Service {
    this.#copiers.push(copier);
    return copier;
  }

  startBlum(...words: readonly string[]): Service {
    return this.keep(startService(process.execPath, [blum, ...words], { logFile: join(this.folder, "log") }));
  }

  startStandby(): Service {
    return this.startBlum(
      "standby",
      "start",
      "--from",
      this.source.broker.bootstrap,
      "-b",
      this.target.broker.bootstrap,
    );
  }

  /** Requests that write batches of this size to all partitions of a topic in the source, in turn. */
  writer(topic: string, partitionCount: number, batchBytes: number, more: Partial<ProducePlan> = {}): ProduceRequests {
    return new ProduceRequests({
      writers: [{ target: this.source.target, topic, partitions: [...Array(partitionCount).keys()] }],
      batches: [readyBatch(batchBytes, recordBytes)],
      partitionsPerRequest: 1,
      inFlight: 5,
      acks: -1,
      ...more,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#copiers.map((copier) => copier.kill()));
    await Promise.all([this.source.stop(), this.target.stop()]);
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The seconds from the start of a program to its end. */
export async function secondsOf(command: string, args: readonly string[]): Promise<number> {
  const startedMs = performance.now();
  await mustRun(command, args);
  return (performance.now() - startedMs) / 1000;
}

export const blumSeconds = (...words: readonly string[]): Promise<number> =>
  secondsOf(process.execPath, [blum, ...words]);
