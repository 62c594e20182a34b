// Metrics of the process, under the names that Prometheus dashboards expect.
import { monitorEventLoopDelay, performance } from "node:perf_hooks";
import { openFileCount, openFileCountMax } from "../process/index.ts";
import type { MetricRegistry } from "./meter.ts";

const utilizationPeriodMs = 10_000;

/** Adds the process's metrics to `registry`. Returns a function that stops the measurement. */
export function measureProcess(registry: MetricRegistry): () => void {
  const startedSeconds = Date.now() / 1000 - process.uptime();
  registry.observedCounter(
    "process_cpu_seconds_total",
    "CPU time that the process has used, in user and system mode.",
    () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    },
  );
  registry.gauge(
    "process_start_time_seconds",
    "Time when the process started, in seconds since 1970.",
    () => startedSeconds,
  );
  registry.gauge("process_resident_memory_bytes", "Memory of the process that is in RAM (resident set size).", () =>
    process.memoryUsage.rss(),
  );
  registry.gauge(
    "nodejs_heap_size_used_bytes",
    "JavaScript heap that is in use.",
    () => process.memoryUsage().heapUsed,
  );
  registry.gauge(
    "nodejs_external_memory_bytes",
    "Memory outside the JavaScript heap that is used by its objects.",
    () => process.memoryUsage().external,
  );
  // The metrics of open files are left out if the system does not report the limit, as in other exporters.
  const openFilesMax = openFileCountMax();
  if (openFilesMax !== null) {
    registry.gauge("process_open_fds", "Number of open files and sockets.", openFileCount);
    registry.gauge("process_max_fds", "Maximum number of open files and sockets.", () => openFilesMax);
  }
  const delay = monitorEventLoopDelay({ resolution: 20 });
  // Sampling wakes an idle process 50 times a second, so it begins with the first reading.
  // Node.js measures the time between two samples, which includes the sampling interval of 20 ms. Only what exceeds it is the event loop's delay.
  const secondsOf = (nanoseconds: number): number => Math.max(0, nanoseconds / 1e9 - 0.02);
  registry.gauge(
    "nodejs_eventloop_lag_p99_seconds",
    "99th percentile of the event loop's delay since the last reading; 0 at the first.",
    () => {
      delay.enable();
      const seconds = secondsOf(delay.percentile(99));
      return Number.isFinite(seconds) ? seconds : 0;
    },
  );
  registry.gauge(
    "nodejs_eventloop_lag_max_seconds",
    "Longest delay of the event loop since the last reading; 0 at the first.",
    () => {
      const seconds = secondsOf(delay.max);
      delay.reset();
      return Number.isFinite(seconds) ? seconds : 0;
    },
  );
  const stopSampling = measureUtilization(registry);
  return () => {
    delay.disable();
    stopSampling();
  };
}

function measureUtilization(registry: MetricRegistry): () => void {
  const marks = [performance.eventLoopUtilization(), performance.eventLoopUtilization()];
  const timer = setInterval(
    () => marks.splice(0, 2, marks[1]!, performance.eventLoopUtilization()),
    utilizationPeriodMs,
  ).unref();
  registry.gauge(
    "nodejs_eventloop_utilization",
    "Share of the last 10 to 20 seconds in which the event loop was busy, from 0 to 1.",
    () => {
      // A start keeps the loop busy, and must not look like overload.
      const { active, idle } = performance.eventLoopUtilization(marks[0]);
      return active / Math.max(active + idle, 10_000);
    },
  );
  return () => clearInterval(timer);
}
