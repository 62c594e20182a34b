// The MQTT gateway as a service: opens its topics in Kafka, then accepts clients.

import { Admin, type Message } from "@blumfeld/client";
import { within } from "@blumfeld/core/base";
import { machineName } from "@blumfeld/host/process";
import { defineService, type ServiceContext, ServiceRefused, type StartedService, TopicTable } from "@blumfeld/service";
import { limits } from "../base/limits.ts";
import { Places } from "../base/places.ts";
import { Gateway, type GatewaySettings } from "../gateway/gateway.ts";
import { DivergedNotices } from "../kafka/diverged-notices.ts";
import { GatewayGroup } from "../kafka/gateway-group.ts";
import { HistoryReader } from "../kafka/history-reader.ts";
import { MessageFeed } from "../kafka/message-feed.ts";
import { MessageWriter } from "../kafka/message-writer.ts";
import { ShareGroups } from "../kafka/share-groups.ts";
import { ShareOffsets } from "../kafka/share-offsets.ts";
import { TransactionWriter } from "../kafka/transaction-writer.ts";
import { Users } from "../kafka/users.ts";
import { packetType } from "../packets/packet.ts";
import { TopicRules } from "../topics/topic-rules.ts";
import { createMessageTopics } from "./message-topics.ts";
import { measureGateway } from "./metrics.ts";
import { olderNames, writerOptions } from "./other-options.ts";
import { mqttSettings } from "./settings.ts";

type Context = ServiceContext<typeof mqttSettings>;

const tickMs = 1_000;

export const mqttService = defineService({
  name: "mqtt",
  title: "MQTT gateway",
  port: 1883,
  protocol: { plain: "mqtt", secure: "mqtts", securePort: 8883, connectionCountMax: 1_000_000 },
  settings: mqttSettings,
  olderNames,
  clusterPrefix: "",
  listenerPrefix: "listeners.mqtts.",
  groupSetting: "blumfeld.group.id",
  environmentPrefix: "MQTT_",
  followsRole: true,
  start,
});

async function start(context: Context): Promise<StartedService> {
  const { clock, cluster, fail, logger, random, settings, timers } = context;
  const rules = rulesFrom(context);
  const writer = { ...cluster, ...writerFrom(context) };
  const closers: (() => Promise<unknown> | unknown)[] = [];
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    const run = random.bytes(12).toString("hex");
    for (const repair of await createMessageTopics(context, rules.topics)) closers.push(() => repair.close());
    const own = settingsFrom(context, (await context.admin.describeCluster()).clusterId);
    const places = new Places();
    const notices = new DivergedNotices(cluster, clock, logger);
    places.onDiverged = (place, offset) => void notices.report(place, offset);
    const log = new MessageWriter(writer, { timers, logger });
    closers.push(() => log.close());
    const { name, retainedTopic, sessionsTopic, transactionalId } = own;
    const ledger = new TransactionWriter({ client: writer, transactionalId, timers, logger, fail });
    closers.push(() => ledger.close());
    await ledger.open();
    const feed = new MessageFeed({ client: cluster, topics: rules.topics, places, clock, timers, logger, fail });
    closers.push(() => feed.close());
    const positions = await feed.open();
    const history = new HistoryReader(cluster, places);
    closers.push(() => history.close());
    const admin = new Admin(cluster);
    closers.push(() => admin.close());
    let sessions: TopicTable | null = null;
    const offsets = new ShareOffsets(admin, (key, value) => sessions!.write([{ key, value }]));
    const groups = new ShareGroups({ client: cluster, admin, offsets, timers, logger });
    const users = usersFrom(context, admin);
    closers.push(() => users.close());
    // Stored wills may be due as soon as the sessions are read.
    if (settings.get("authentication.method") !== "NONE") await users.access.refresh();
    const readToEnd = (): Promise<void> => sessions!.readToEnd({ awaitsTransactions: true });
    const groupId = settings.get("blumfeld.group.id") ?? "";
    const members = new GatewayGroup({
      client: cluster,
      admin,
      groupId,
      self: run,
      transactionalId,
      logger,
      readToEnd,
      fail,
    });
    closers.push(() => members.close());
    const gateway = new Gateway(
      own,
      {
        ...context,
        log,
        ledger,
        history,
        groups,
        members,
        logIn: (request, done) => users.logIn(request, done),
        maySendWill: (...will) => users.maySendWill(...will),
        beginLogin: (method) => users.beginLogin(method),
      },
      { rules, places, start: positions },
    );
    const table = {
      client: cluster,
      replicationFactor: settings.get("blumfeld.topic.replication.factor"),
      replicationFactorMin: 1,
      onError: fail,
    };
    sessions = await TopicTable.open({
      ...table,
      topic: sessionsTopic,
      onRecord(record) {
        const key = requireKey(record);
        const value = record.valueText();
        if (!offsets.apply(key, value)) gateway.table.apply(key, value);
      },
    });
    closers.push(() => sessions!.close());
    closers.push(() => within(timers, settings.get("shutdown.graceful.ms"), groups.closeAll()));
    const retained = await TopicTable.open({
      ...table,
      topic: retainedTopic,
      onRecord: (record) => gateway.retained.apply(requireKey(record), record.value, record.headers, record.offset),
    });
    closers.push(() => retained.close());
    await users.followQuotas();
    members.join();
    // Takes over the sessions of this gateway's previous run. That run's producer was fenced above, so it can no longer change them.
    for (const [id, row] of gateway.table.gateways) if (row.name === name && id !== run) gateway.ownership.adopt(id);
    feed.read(
      (batch) => gateway.distributor.onBatch(batch),
      () => gateway.index.size > 0,
      (place, offset) => gateway.distributor.rewind(place, offset),
    );
    let isOpen = true;
    const tick = (): void => {
      if (!isOpen) return;
      gateway.tick();
      timers.after(tickMs, tick);
    };
    tick();
    closers.push(async () => {
      isOpen = false;
      // If Kafka does not answer in time, the gateway stops without storing the sessions. They then continue where they were stored last.
      const waitMs = ledger.isOpen ? settings.get("shutdown.graceful.ms") : 0;
      await within(timers, waitMs, new Promise<void>((resolve) => gateway.close(resolve)));
    });
    measureGateway(context.meter, { gateway, feed, log, history, members });
    await context.serve({
      firstByte: packetType.connect << 4,
      webSocketProtocol: "mqtt",
      frameBytesMax: own.packetBytesMax + 65_536,
      accept: (channel) => gateway.accept(channel),
    });
    return { close };
  } catch (error) {
    await close();
    throw error;
  }
}

function writerFrom({ settings }: Context): ReturnType<typeof writerOptions> {
  try {
    return writerOptions(settings.unknown);
  } catch (error) {
    throw new ServiceRefused(`a setting that begins with producer. is wrong: ${(error as Error).message}`, "");
  }
}

function rulesFrom({ settings }: Context): TopicRules {
  const rules = TopicRules.from({
    rules: settings.get("blumfeld.topic.rules"),
    expressions: settings.get("topic.regex.list"),
    defaultTopic: settings.get("blumfeld.topic.default") || null,
  });
  if (rules instanceof TopicRules) return rules;
  throw new ServiceRefused(rules.map(({ message }) => message).join("\n"), "");
}

function settingsFrom({ remoteUrls, settings }: Context, clusterId: string | null): GatewaySettings {
  const name = settings.get("blumfeld.gateway.name") || `${machineName()}:${new URL(remoteUrls[0]!).port}`;
  return {
    name,
    clusterId,
    transactionalId: `${settings.get("blumfeld.group.id")}-${name}`,
    sessionsTopic: settings.get("blumfeld.sessions.topic") ?? "",
    retainedTopic: settings.get("blumfeld.retained.topic") ?? "",
    packetBytesMax: settings.get("mqtt.message.max.bytes"),
    expirySecondsMax: settings.get("blumfeld.session.expiry.max.seconds"),
    retained: {
      countMax: settings.get("blumfeld.retained.count.max"),
      bytesMax: settings.get("blumfeld.retained.bytes.max"),
    },
    storedSessions: {
      countMax: settings.get("blumfeld.session.count.max"),
      bytesMax: settings.get("blumfeld.session.bytes.max"),
    },
    userPercent: settings.get("blumfeld.budget.percent"),
    sessionLimits: { outboxCountMax: limits.outboxCountMax, outboxBytesMax: limits.outboxBytesMax },
  };
}

function usersFrom(context: Context, admin: Admin): Users {
  const { clock, cluster, logger, logIn, logInByExchange, settings, timers } = context;
  const { sasl } = cluster;
  const ownName = sasl !== undefined && "username" in sasl ? sasl.username : "ANONYMOUS";
  const method = settings.get("authentication.method") as "NONE" | "BASIC" | "BEARER";
  return new Users({ admin, clock, timers, logger, method, ownName, logIn, logInByExchange });
}

function requireKey(record: Message): string {
  const key = record.keyText();
  if (key === null) throw new Error("a record without a key");
  return key;
}
