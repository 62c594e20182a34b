// The worker's settings that affect how it runs connectors and tasks. Names and defaults are Kafka Connect's.
import {
  atLeast,
  bool,
  high,
  int,
  list,
  long,
  low,
  medium,
  oneOfAnyCase,
  short,
  string,
} from "@blumfeld/core/settings";
import { defineServiceSettings, setting } from "@blumfeld/service";
import { restartSettings } from "./connector-settings.ts";

export const runtimeSettings = defineServiceSettings({
  "offset.storage.topic": setting(string("connect-offsets", high), "The topic for the offsets of sources."),
  "offset.storage.replication.factor": setting(
    short(3, low),
    "Used when this topic is created. -1: the brokers' default.",
  ),
  "offset.storage.partitions": setting(int(25, low), "Used when this topic is created. -1: the brokers' default."),
  "internal.topics.automatic.creation.enable": setting(
    bool(true, low),
    "Whether the worker creates its own topics, and connectors' topics for offsets. Otherwise run `blum connect-internal-topics create`.",
  ),
  "offset.flush.interval.ms": setting(long(60_000, low, atLeast(1)), "The time between commits of offsets."),
  "offset.flush.timeout.ms": setting(
    long(5000, low, atLeast(1)),
    "How long storing a source's offsets may take. After that they are stored with the next ones.",
  ),
  "task.shutdown.graceful.timeout.ms": setting(
    long(5000, low, atLeast(0)),
    "How long tasks may take to end. One that takes longer is given up, and its last records come again.",
  ),
  "topic.creation.enable": setting(
    bool(true, low),
    "Whether connectors may create topics by their topic.creation settings.",
  ),
  "exactly.once.source.support": setting(
    string("disabled", high, oneOfAnyCase("DISABLED", "ENABLED", "PREPARING")),
    "Whether all sources write their records and offsets in transactions. If this is not set, new sources do so where they can. Go through preparing on all workers before you enable it on one.",
  ),
  "connector.client.config.override.policy": setting(
    string("All", medium, oneOfAnyCase("All", "None", "Principal")),
    "Which settings of Kafka clients connectors may override: All, None, or Principal for their login only.",
  ),
  "blumfeld.connector.folders": setting(
    list(null, medium),
    "The folders whose files connectors may read and write, SQLite's databases too. Default: all that the worker's user may use.",
  ),
  "blumfeld.connector.placeholders": setting(
    list([], low),
    "The placeholders that every user's connectors may read without a permission, such as `env:REGION` or `file:/etc/shared/*`.",
  ),
  "blumfeld.connector.hosts": setting(
    list(null, medium),
    "The hosts that connectors may connect to: names, `*.example.com`, addresses, or ranges such as `10.0.0.0/8`. Default: all but link-local addresses.",
  ),
  ...restartSettings,
});

export type RuntimeSettings = typeof runtimeSettings;
