// The gateway's metrics.

import type { Meter } from "@blumfeld/core/base";
import type { Gateway } from "../gateway/gateway.ts";
import type { GatewayGroup } from "../kafka/gateway-group.ts";
import type { HistoryReader } from "../kafka/history-reader.ts";
import type { MessageFeed } from "../kafka/message-feed.ts";
import type { MessageWriter } from "../kafka/message-writer.ts";

export interface Measured {
  readonly gateway: Gateway;
  readonly feed: MessageFeed;
  readonly log: MessageWriter;
  readonly history: HistoryReader;
  readonly members: GatewayGroup;
}

export function measureGateway(meter: Meter, { feed, gateway, history, log, members }: Measured): void {
  const { counts, distributor, index, retained, sending, sessions, shares } = gateway;
  meter.gauge("blumfeld_mqtt_connections", "Connected MQTT clients.", () => gateway.clients.size);
  meter.gauge(
    "blumfeld_mqtt_sessions",
    "Sessions that this gateway has, with and without a connection.",
    () => sessions.size,
  );
  meter.gauge("blumfeld_mqtt_gateways", "Gateways that share the work.", () => members.count);
  meter.gauge("blumfeld_mqtt_subscriptions", "Subscriptions, without shared ones.", () => index.size);
  meter.gauge("blumfeld_mqtt_shared_subscriptions", "Groups of shared subscriptions.", () => shares.count);
  meter.gauge("blumfeld_mqtt_retained_messages", "Retained messages.", () => retained.count);
  meter.gauge("blumfeld_mqtt_retained_bytes", "Memory that retained messages take, roughly.", () => retained.usedBytes);
  meter.gauge(
    "blumfeld_mqtt_recent_bytes",
    "Memory with the latest records, for clients that read a little slowly.",
    () => distributor.recentBytes,
  );
  meter.gauge(
    "blumfeld_mqtt_unwritten_bytes",
    "Messages that Kafka has not acknowledged yet.",
    () => log.bufferedBytes,
  );
  meter.gauge(
    "blumfeld_mqtt_history_waiting",
    "Clients that wait until older records are read for them.",
    () => history.waitingCount,
  );
  meter.collect((reading) => {
    const completeUpTo = reading.gauge(
      "blumfeld_mqtt_complete_up_to_seconds",
      "Time up to which the gateway has read the messages for its subscribers, in seconds since 1970.",
    );
    if (feed.completeUpToMs !== null) completeUpTo(feed.completeUpToMs / 1000, {});
    const received = reading.counter("blumfeld_mqtt_received_messages_total", "Messages from clients.");
    const sent = reading.counter("blumfeld_mqtt_sent_messages_total", "Messages to clients.");
    for (const qos of [0, 1, 2]) {
      received(counts.received[qos]!, { qos: String(qos) });
      sent(counts.sent[qos]!, { qos: String(qos) });
    }
    reading.counter("blumfeld_mqtt_refused_total", "Packets and connections that were refused.")(counts.refused, {});
    reading.counter("blumfeld_mqtt_too_large_total", "Messages that were larger than their client takes.")(
      counts.tooLarge,
      {},
    );
    reading.counter("blumfeld_mqtt_expired_total", "Messages that expired before they could be sent.")(
      sending.counts.expired,
      {},
    );
    reading.counter("blumfeld_mqtt_records_total", "Records read from Kafka for clients.")(
      distributor.counts.records,
      {},
    );
    reading.counter("blumfeld_mqtt_unnamed_records_total", "Records whose key no rule turns into a topic name.")(
      distributor.counts.unnamed,
      {},
    );
    reading.counter("blumfeld_mqtt_skipped_total", "Times that a slow client with QoS 0 had to skip messages.")(
      distributor.counts.skipped,
      {},
    );
    reading.counter(
      "blumfeld_mqtt_deleted_records_total",
      "Records that were deleted before a client could read them.",
    )(distributor.counts.lost, {});
    reading.counter("blumfeld_mqtt_lost_messages_total", "Messages of QoS 0 that Kafka did not take.")(
      log.lostCount,
      {},
    );
    return Promise.resolve();
  });
}
