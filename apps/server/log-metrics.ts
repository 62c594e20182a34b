// The logs' metrics for Prometheus. Their names are those of Kafka's JMX beans (kafka.log:type=LogCleaner,name=… and so on) in lower case, joined by
// underscores, as the common exporters write them.
import { type Disk, DiskError, type Meter } from "@blumfeld/core/base";
import type { LogManager } from "@blumfeld/core/log";

export function showLogMetrics(logManager: LogManager, meter: Meter): void {
  const { cleaner } = logManager;
  const { figures } = cleaner;
  meter.gauge(
    "kafka_log_logcleaner_max_buffer_utilization_percent",
    "Share of the dedupe buffer that the last compaction used, in percent.",
    () => figures.maxBufferUtilizationPercent,
  );
  meter.gauge(
    "kafka_log_logcleaner_cleaner_recopy_percent",
    "Share of the bytes read by the last compaction that were written again, in percent.",
    () => figures.cleanerRecopyPercent,
  );
  meter.gauge(
    "kafka_log_logcleaner_max_clean_time_secs",
    "Duration of the last compaction.",
    () => figures.maxCleanTimeSecs,
  );
  meter.gauge(
    "kafka_log_logcleaner_max_compaction_delay_secs",
    "Time by which max.compaction.lag.ms was exceeded at the last check.",
    () => figures.maxCompactionDelaySecs,
  );
  meter.gauge("kafka_log_logcleaner_deadthreadcount", "Always 0: compaction does not use threads of its own.", () => 0);
  meter.gauge(
    "kafka_log_logcleanermanager_max_dirty_percent",
    "Share of the dirtiest log that is not compacted yet, in percent.",
    () => figures.maxDirtyPercent,
  );
  meter.gauge(
    "kafka_log_logcleanermanager_time_since_last_run_ms",
    "Time since the cleaner last checked the logs.",
    () => cleaner.timeSinceLastRunMs,
  );
  meter.gauge(
    "kafka_log_logmanager_offlinelogdirectorycount",
    "Log directories that have failed.",
    () => logManager.directories.filter(({ isOffline }) => isOffline).length,
  );
  meter.gauge(
    "kafka_log_logmanager_cordonedlogdirectorycount",
    "Log directories that receive no new replicas (cordoned.log.dirs).",
    () => logManager.directories.filter(({ path }) => logManager.isCordoned(path)).length,
  );
  for (const { path } of logManager.directories) showDirectory(logManager, meter, path);
}

function showDirectory(logManager: LogManager, meter: Meter, path: string): void {
  const labels = { logDirectory: path };
  const { cleaner } = logManager;
  meter.gauge(
    "kafka_log_logcleanermanager_uncleanable_partitions_count",
    "Partitions of a log directory that could not be compacted; the node's log contains the reason.",
    () => cleaner.uncleanableIn(path).partitionCount,
    labels,
  );
  meter.gauge(
    "kafka_log_logcleanermanager_uncleanable_bytes",
    "Bytes in partitions that could not be compacted.",
    () => cleaner.uncleanableIn(path).bytes,
    labels,
  );
  meter.gauge(
    "kafka_log_logmanager_logdirectoryoffline",
    "1 if the log directory has failed, otherwise 0.",
    () => (logManager.directories.find((directory) => directory.path === path)?.isOffline === true ? 1 : 0),
    labels,
  );
  meter.gauge(
    "blumfeld_log_directory_full",
    "1 while the disk of a log directory is down to its reserve and producers are refused, otherwise 0.",
    () => (logManager.isRefusingProducers(path) ? 1 : 0),
    labels,
  );
  meter.gauge(
    "kafka_log_logmanager_logdirectorycordoned",
    "1 if the log directory receives no new replicas (cordoned.log.dirs), otherwise 0.",
    () => (logManager.isCordoned(path) ? 1 : 0),
    labels,
  );
}

/** The size and the free space of each log directory's volume. A volume that does not respond has no series. */
export function showVolumeMetrics(logManager: LogManager, disk: Disk, meter: Meter): void {
  meter.collect(async (reading) => {
    const total = reading.gauge("blumfeld_log_volume_bytes", "Size of the volume of a log directory.");
    const free = reading.gauge("blumfeld_log_volume_free_bytes", "Free space on the volume of a log directory.");
    for (const { path } of logManager.directories.filter(({ isOffline }) => !isOffline)) {
      try {
        total(disk.totalBytes(path), { logDirectory: path });
        free(disk.freeBytes(path), { logDirectory: path });
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
      }
    }
  });
}
