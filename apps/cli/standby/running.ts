// What a running standby and a running backup share: their log, and their page of metrics.

import type { ClientOptions } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { formatHostAndPort, parseHostAndPort } from "@blumfeld/core/model/settings";
import { createProcessLogger } from "@blumfeld/host/logging";
import { MetricRegistry, measureProcess, metricsContentType } from "@blumfeld/host/metrics";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { CertificateWatch, storesNamedIn, tlsSettingsOf } from "@blumfeld/host/security";
import { noticeKinds } from "@blumfeld/service/notices";
import type { Problem } from "@blumfeld/standby/base";
import { type CopyStatus, lagSecondsMax } from "@blumfeld/standby/state";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { type Command, Option } from "commander";

export interface RunningFlags {
  readonly acls: boolean;
  readonly metrics?: string;
  readonly logLevel: "debug" | "info" | "warn" | "error" | "silent";
}

export interface RunningCopy {
  readonly status: CopyStatus;
  readonly notices: readonly Problem[];
  readonly copiedBytes: number;
}

export function withRunning(command: Command): Command {
  return command
    .option("--no-acls", "do not copy ACLs")
    .option("--metrics <host:port>", "serve Prometheus's metrics at /metrics there, and /health and /live")
    .addOption(new Option("--log-level <level>").choices(["debug", "info", "warn", "error", "silent"]).default("info"));
}

export const loggerOf = (io: CliIo, { logLevel }: RunningFlags): Logger =>
  createProcessLogger({ level: logLevel, isTerminal: io.isTerminal });

export function measure(registry: MetricRegistry, kind: "standby" | "backup", copy: RunningCopy): void {
  const startedMs = Date.now();
  const labels = { copy: kind };
  registry.collect(async (reading) => {
    const { behindCount, completeMs, intervalMs, problems } = copy.status;
    const lagMs = Date.now() - (completeMs ?? startedMs);
    reading.gauge("blumfeld_copy_lag_seconds", "For how long a standby or a backup may lack its source's records.")(
      lagMs / 1000,
      labels,
    );
    const completeUpTo = reading.gauge(
      "blumfeld_copy_complete_up_to_seconds",
      "Time up to which a standby or a backup has its source's records, in seconds since 1970.",
    );
    if (completeMs !== null) completeUpTo(completeMs / 1000, labels);
    reading.gauge("blumfeld_copy_interval_seconds", "The time between a backup's checkpoints, or a standby's reports.")(
      intervalMs / 1000,
      labels,
    );
    reading.gauge(
      "blumfeld_copy_lag_offsets",
      "Offsets that a standby or a backup lacked when it last asked its source.",
    )(behindCount, labels);
    reading.counter("blumfeld_copy_bytes_total", "Bytes of batches that a standby or a backup has copied.")(
      copy.copiedBytes,
      labels,
    );
    const notices = reading.gauge("blumfeld_copy_notices", "Notices of a standby or a backup, by kind.");
    for (const wanted of noticeKinds)
      notices([...problems, ...copy.notices].filter((problem) => problem.kind === wanted).length, {
        ...labels,
        kind: wanted,
      });
  });
}

/** A copy is healthy if it is known to be current, by the same limit as in `blum doctor`. */
function troubleOf(status: CopyStatus, nowMs: number): string | null {
  if (status.completeMs === null) return "the first copy is not complete yet";
  const lagSeconds = Math.floor((nowMs - status.completeMs) / 1000);
  const limit = lagSecondsMax(status);
  if (lagSeconds > limit) return `the copy is ${lagSeconds} s behind, which is more than ${limit} s`;
  // The page needs no login, so it names no topic.
  return status.problems.some(({ kind }) => kind === "missing") ? "the copy lacks data; see blum doctor" : null;
}

export interface MetricsPage {
  readonly registry: MetricRegistry;
  readonly url: string;
  /** Call this when the copy has started. */
  show(kind: "standby" | "backup", copy: RunningCopy): void;
  close(): Promise<void>;
}

/** Null without --metrics. */
export async function serveMetrics({ metrics }: RunningFlags): Promise<MetricsPage | null> {
  if (metrics === undefined) return null;
  const address = parseHostAndPort(metrics);
  if (address === null)
    throw new CliFailure(
      `--metrics ${metrics} is not an address`,
      "write it as --metrics 127.0.0.1:9401",
      exitCode.usage,
    );
  const { listenHttp, probePage, probePages } = await import("@blumfeld/host/http");
  const registry = new MetricRegistry();
  let copy: RunningCopy | null = null;
  const listener = await listenHttp(address, {
    "/metrics": async () => ({ contentType: metricsContentType, body: await registry.parts() }),
    ...probePages(() => probePage(copy === null ? "starting" : troubleOf(copy.status, Date.now()))),
  }).catch((error: Error) =>
    Promise.reject(
      new CliFailure(
        `the metrics cannot be served at ${metrics}: ${error.message}`,
        "choose another address with --metrics",
      ),
    ),
  );
  const stopMeasuring = measureProcess(registry);
  return {
    registry,
    show(kind, started) {
      copy = started;
      measure(registry, kind, started);
    },
    url: `http://${formatHostAndPort(listener.host, listener.port)}/metrics`,
    async close() {
      stopMeasuring();
      await listener.close();
    },
  };
}

/** `clusters` has the options for each cluster by its role, such as "source". */
export function watchCertificates(
  clusters: Readonly<Record<string, ClientOptions>>,
  logger: Logger,
  page: MetricsPage | null,
): CertificateWatch {
  const parts = { clock: systemClock, timers: systemTimers, logger, meter: page?.registry ?? new MetricRegistry() };
  const watch = new CertificateWatch([], parts);
  for (const [role, { tls }] of Object.entries(clusters))
    if (tls && tls !== true) watch.addStores(`the connection to the ${role}`, storesNamedIn(tlsSettingsOf(tls)));
  return watch;
}
