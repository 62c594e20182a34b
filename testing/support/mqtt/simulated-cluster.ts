// A simulated cluster of MQTT gateways, with a simulated Kafka and virtual time.
import { seededRandom } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { Places } from "@blumfeld/mqtt/base/places.ts";
import { Gateway } from "@blumfeld/mqtt/gateway/gateway.ts";
import type { ClientUser, GatewayPorts, Groups } from "@blumfeld/mqtt/gateway/ports.ts";
import type { StoredSessionLimits } from "@blumfeld/mqtt/gateway/session-room.ts";
import { TopicRules } from "@blumfeld/mqtt/topics/topic-rules.ts";
import { SimulatedKafka } from "./simulated-kafka.ts";
import { type Process, VirtualClock } from "./virtual-clock.ts";

const anybody: ClientUser = { name: "anybody", allows: (_, topics) => topics.map(() => true), use: () => 0 };
const rules = TopicRules.from({ rules: [], expressions: [], defaultTopic: "messages" }) as TopicRules;

const noGroups: Groups = { prepare: (_group, _topics, done) => done(true), read: () => () => {}, forget() {} };

interface SimulatedPorts {
  readonly groups?: Groups;
  readonly maySendWill?: GatewayPorts["maySendWill"];
  /** Default: 100, because all clients have the same user unless `userOf` is given. */
  readonly userPercent?: number;
  readonly storedSessions?: StoredSessionLimits;
  /** Returns the Kafka user for the user name with which a client logs in. */
  readonly userOf?: (name: string | null) => ClientUser;
}

export class SimulatedCluster {
  /** A test changes this to continue on a copy of the cluster. */
  id = "original";
  readonly clock = new VirtualClock();
  readonly random;
  readonly audited: Parameters<GatewayPorts["audit"]["access"]>[] = [];
  readonly warnings: string[] = [];
  readonly kafka: SimulatedKafka;
  readonly running = new Map<string, { readonly run: string; readonly gateway: Gateway; readonly process: Process }>();
  /** How long it takes to fence a gateway that is gone, and to read what it has written. */
  sealMs = 20;
  private readonly ports: SimulatedPorts;
  private runCount = 0;

  constructor(seed: number, ports: SimulatedPorts = {}) {
    this.ports = ports;
    this.random = seededRandom(seed);
    this.kafka = new SimulatedKafka(this.clock, this.random, { messages: 3, sessions: 1, retained: 1 });
  }

  start(name: string): void {
    const run = `run-${++this.runCount}`;
    const process: Process = { isAlive: true };
    const places = new Places();
    for (let partition = 0; partition < 3; partition++) places.numberOf("messages", partition);
    const start = Float64Array.from(this.kafka.topics.get("messages")!, (records) => records.length);
    const port = this.kafka.connect(process, places);
    const isFirst = (): boolean => [...this.running.values()][0]?.run === run;
    const gateway = new Gateway(
      {
        name,
        transactionalId: name,
        clusterId: this.id,
        sessionsTopic: "sessions",
        retainedTopic: "retained",
        packetBytesMax: 1_000_000,
        expirySecondsMax: 0xffff_ffff,
        retained: { countMax: 100, bytesMax: 1e6 },
        storedSessions: this.ports.storedSessions ?? { countMax: 1_000, bytesMax: 1e8 },
        userPercent: this.ports.userPercent ?? 100,
        sessionLimits: { outboxCountMax: 10, outboxBytesMax: 1e6 },
      },
      {
        clock: this.clock,
        timers: this.clock.timersOf(process),
        random: this.random,
        logger: { ...silentLogger, warn: (_fields, text) => void this.warnings.push(text) },
        log: port,
        ledger: port,
        history: port,
        groups: this.ports.groups ?? noGroups,
        members: {
          self: run,
          isAlive: (other) => [...this.running.values()].some((one) => one.run === other),
          get isLeader() {
            return isFirst();
          },
          seal: (_, done) => void this.clock.at(this.sealMs, process, () => done(null)),
          readToEnd: (done) => void this.clock.at(this.sealMs, process, () => done(null)),
        },
        logIn: ({ username }, done) =>
          void this.clock.at(1, process, () => done(this.ports.userOf?.(username) ?? anybody, 0)),
        beginLogin: () => null,
        audit: { access: (...entry) => void this.audited.push(entry), failedLogin() {} },
        maySendWill: this.ports.maySendWill ?? (() => true),
      },
      { rules, places, start },
    );
    this.running.set(name, { run, gateway, process });
    const sessions = new Places();
    sessions.numberOf("sessions", 0);
    const applied = this.kafka.topics.get("sessions")![0]!;
    const known = applied.length;
    for (const { key, value } of applied.slice(0, known)) gateway.table.apply(key, value?.toString() ?? null);
    this.kafka.follow(process, sessions, Float64Array.of(known), (batch) => {
      const cursor = batch.cursor();
      while (cursor.next()) gateway.table.apply(cursor.key!.toString(), cursor.value?.toString() ?? null);
    });
    this.kafka.follow(process, places, start, (batch) => gateway.distributor.onBatch(batch));
    for (const [id, row] of gateway.table.gateways) if (row.name === name && id !== run) gateway.ownership.adopt(id);
    const tick = (): void => {
      gateway.tick();
      this.clock.at(1_000, process, tick);
    };
    tick();
  }

  kill(name: string): void {
    this.running.get(name)!.process.isAlive = false;
    this.running.delete(name);
  }
}
