// The gateway's core: all sessions, and what happens to them when clients connect or disconnect, and when time passes. It never waits and does no IO: it
// reaches Kafka, clients and time through the interfaces in ports.ts.

import type { Access } from "@blumfeld/service";
import { limits } from "../base/limits.ts";
import type { Places } from "../base/places.ts";
import type { ConnectPacket } from "../packets/packet.ts";
import { MqttProblem, reason } from "../packets/reason-codes.ts";
import type { Delivery } from "../session/outbox.ts";
import { neverExpires, Session, type SessionLimits } from "../session/session.ts";
import { storedSession, willBytes } from "../session/session-row.ts";
import type { TopicRules } from "../topics/topic-rules.ts";
import { Client } from "./client.ts";
import { ConnectedRights } from "./connected-rights.ts";
import { Distributor } from "./distributor.ts";
import { Ownership } from "./ownership.ts";
import type { Channel, ClientUser, GatewayPorts } from "./ports.ts";
import { Progress } from "./progress.ts";
import { Publishing } from "./publishing.ts";
import { repeatDeliveries } from "./repeating.ts";
import { Retained, type RetainedLimits } from "./retained.ts";
import { Sending } from "./sending.ts";
import { claimOf } from "./session-claims.ts";
import { SessionRoom, type StoredSessionLimits } from "./session-room.ts";
import { SessionTable } from "./session-table.ts";
import { Shares } from "./shares.ts";
import { StateWriter } from "./state-writer.ts";
import { Subscribing } from "./subscribing.ts";
import { SubscriptionIndex } from "./subscription-index.ts";
import { Wills } from "./wills.ts";

export interface GatewaySettings {
  /** The gateway's name, which stays the same when it starts again. */
  readonly name: string;
  readonly transactionalId: string;
  readonly clusterId: string | null;
  readonly sessionsTopic: string;
  readonly retainedTopic: string;
  readonly packetBytesMax: number;
  /** The longest time that a session may outlive its connection. */
  readonly expirySecondsMax: number;
  readonly retained: RetainedLimits;
  readonly storedSessions: StoredSessionLimits;
  /** The percentage of the limits that all clients have in common which one login may use. */
  readonly userPercent: number;
  readonly sessionLimits: SessionLimits;
}

export type ConnectOutcome =
  | { readonly session: Session; readonly isSessionPresent: boolean }
  | { readonly code: number; readonly message: string };

const sessionAccess = (name: string, { isClean }: ConnectPacket): Access => ({
  operation: isClean ? "delete" : "alter",
  type: "mqtt-session",
  name,
});

export class Gateway {
  readonly settings: GatewaySettings;
  readonly ports: GatewayPorts;
  readonly rules: TopicRules;
  readonly places: Places;
  readonly sessions = new Map<string, Session>();
  readonly clients = new Set<Client>();
  readonly table: SessionTable;
  readonly room = new SessionRoom(this);
  readonly index = new SubscriptionIndex();
  readonly retained: Retained;
  readonly state: StateWriter;
  readonly sending: Sending;
  readonly distributor: Distributor;
  readonly shares: Shares;
  readonly publishing: Publishing;
  readonly subscribing: Subscribing;
  readonly ownership: Ownership;
  readonly progress: Progress;
  readonly #wills = new Wills(this);
  readonly #rights: ConnectedRights;
  readonly counts = { received: [0, 0, 0], sent: [0, 0, 0], tooLarge: 0, refused: 0 };
  /** Sessions without a connection that have to end at a known later time, or whose will has to be published then. */
  readonly #due = new Set<Session>();

  constructor(
    settings: GatewaySettings,
    ports: GatewayPorts,
    kafka: { readonly rules: TopicRules; readonly places: Places; readonly start: Float64Array },
  ) {
    const { places, rules, start } = kafka;
    this.settings = settings;
    this.ports = ports;
    this.rules = rules;
    this.places = places;
    this.progress = new Progress(this, start);
    this.retained = new Retained(settings.retained, rules, settings.userPercent);
    this.ownership = new Ownership(this);
    this.#rights = new ConnectedRights(this);
    this.table = new SessionTable(this.ownership);
    const { clock, groups, history, ledger, logger, timers } = ports;
    const atTurnEnd = (callback: () => void): void => timers.atTurnEnd(callback);
    const rowOf = (session: Session): string => this.rowOf(session);
    const later = (callback: () => void): void => timers.nextTurn(callback);
    this.state = new StateWriter({
      ledger,
      logger,
      topic: settings.sessionsTopic,
      atTurnEnd,
      rowOf,
      onRefused: ({ client }, { code }) => client?.refuse(new MqttProblem(code, "Kafka does not store the session")),
    });
    const onSkipped = (session: Session, client: Client): void =>
      later(() => {
        if (session.client === client) this.sendNext(session);
      });
    this.sending = new Sending({ places, state: this.state, clock, onSkipped });
    const { index, sending } = this;
    const onRewound = (place: number, offset: number): void => this.progress.rewind(place, offset);
    this.distributor = new Distributor({ places, rules, index, sending, history, logger, later, start, onRewound });
    const isUsedElsewhere = (text: string): boolean => this.table.hasSubscription(text, ports.members.self);
    this.shares = new Shares({ clock, groups, logger, places, rules, sending, isUsedElsewhere });
    this.publishing = new Publishing(this);
    this.subscribing = new Subscribing(this);
    this.progress.writeRow();
  }

  /** Called when a client has opened a connection. */
  accept(channel: Channel): Client {
    const client = new Client(this, channel, this.nowMs());
    this.clients.add(client);
    return client;
  }

  nowMs(): number {
    return this.ports.clock.monotonicMs();
  }

  after(delayMs: number, callback: () => void): void {
    this.ports.timers.after(delayMs, callback);
  }

  connect(client: Client, packet: ConnectPacket, done: (outcome: ConnectOutcome) => void): void {
    const { password, username, will } = packet;
    const refuse = (code: number, message: string): void => done({ code, message });
    const admit = (user: ClientUser): void => {
      client.user = user;
      client.clientId = packet.clientId || `auto-${this.ports.random.bytes(12).toString("hex")}`;
      if (will !== null && willBytes(will) > limits.willBytesMax)
        return refuse(reason.quotaExceeded, `the will takes more than ${limits.willBytesMax} bytes as it is stored`);
      const topic = will === null ? null : (this.publishing.placeOf(will.topic)?.topic ?? null);
      if (will !== null && topic === null) return refuse(reason.topicNameInvalid, "no rule maps the topic of the will");
      const proceed = (allowed: readonly boolean[] | null): void => {
        if (client.isClosed) return;
        if (allowed === null)
          return refuse(reason.serverUnavailable, "the cluster cannot be asked for permissions now");
        const lacking = will === null ? null : this.publishing.lackingRight(client, will.topic, topic!, allowed[0]!);
        if (lacking !== null) return refuse(reason.notAuthorized, this.denied(client, lacking));
        this.#open(client, packet, done);
      };
      const allowed = user.allows("WRITE", topic === null ? [] : [topic], proceed);
      if (allowed !== null) proceed(allowed);
    };
    // The client has already logged in with AUTH packets.
    if (client.user !== null) return admit(client.user);
    this.ports.logIn({ username, password, certificate: client.channel.certificate }, (user, code) => {
      if (code === reason.badLogin) this.ports.audit.failedLogin(username, client.channel.remoteAddress);
      if (client.isClosed) return;
      if (user === null) refuse(code, "the login was refused");
      else admit(user);
    });
  }

  #open(client: Client, packet: ConnectPacket, done: (outcome: ConnectOutcome) => void): void {
    const { clientId } = client;
    const user = client.user!;
    // Taking the session from another gateway ends its connection there, so the claim is checked before that too.
    if (this.#claim(client, packet, done) === null) return;
    this.ownership.take(clientId, client, (code) => {
      if (client.isClosed) return;
      if (code !== null) return done({ code, message: "another gateway has the session and does not give it up" });
      const claim = this.#claim(client, packet, done);
      if (claim === null) return;
      const resumed = packet.isClean ? undefined : this.sessions.get(clientId);
      if (resumed !== undefined && !this.#authorize(client, resumed, packet, done)) return;
      const expirySeconds = Math.min(Client.expiryOf(packet), this.settings.expirySecondsMax);
      const bytes = packet.will === null ? 0 : willBytes(packet.will);
      const userName = user.isAnonymous === true ? null : user.name;
      const problem = expirySeconds === 0 ? null : this.room.problemWithConnect(clientId, userName, bytes);
      if (problem !== null) return done({ code: reason.quotaExceeded, message: problem });
      // Disconnect the client's earlier connection. This also ends the client's session, if the session is to last only as long as the connection.
      this.sessions.get(clientId)?.client?.disconnect(reason.sessionTakenOver);
      const earlier = this.sessions.get(clientId);
      if (earlier !== undefined && packet.isClean) this.#end(earlier);
      const known = packet.isClean ? undefined : earlier;
      const session = known ?? new Session(clientId, this.settings.sessionLimits);
      this.sessions.set(clientId, session);
      this.#due.delete(session);
      session.expirySeconds = expirySeconds;
      this.room.onOpened(session, userName, bytes);
      const willTopic = packet.will === null ? null : this.publishing.placeOf(packet.will.topic)!.topic;
      session.user = user.isAnonymous === true ? null : (user.stored?.(willTopic) ?? { name: user.name });
      if (claim === "changes") this.ports.audit.access(user.name, sessionAccess(clientId, packet), true);
      session.will = packet.will;
      session.isWillBarred = false;
      session.willAtMs = Number.POSITIVE_INFINITY;
      session.endsAtMs = Number.POSITIVE_INFINITY;
      session.outbox.receiveMaximum = packet.properties.receiveMaximum ?? 65_535;
      session.client = client;
      client.session = session;
      const opened = (): void => done({ session, isSessionPresent: known !== undefined });
      // Many clients publish "online" to the topic of their will as soon as they are connected. Kafka must have the will of the earlier connection before that.
      if (session.isPersistent || this.#wills.isUnderWay(clientId)) return this.state.save(session, opened);
      this.state.save(session);
      opened();
    });
  }

  /** Returns null if the client was refused, or if the cluster has to be asked first. `open` is then called again. */
  #claim(client: Client, packet: ConnectPacket, done: (outcome: ConnectOutcome) => void) {
    const claim = claimOf(this, client, packet.isClean, (isAnswered) => {
      if (client.isClosed) return;
      if (isAnswered) this.#open(client, packet, done);
      else done({ code: reason.serverUnavailable, message: "the cluster cannot be asked for permissions now" });
    });
    if (claim === "refused") {
      this.denied(client, sessionAccess(client.clientId, packet));
      done({ code: reason.notAuthorized, message: `the session ${client.clientId} belongs to another user` });
    }
    return claim === "refused" || claim === "ask" ? null : claim;
  }

  /**
   * Hides from the session the topics that its client's user may not read. Returns false if the cluster has to be asked first. The session is then opened when
   * the answer has come.
   */
  #authorize(
    client: Client,
    session: Session,
    packet: ConnectPacket,
    done: (outcome: ConnectOutcome) => void,
  ): boolean {
    const topics = this.subscribing.resourcesOf(session);
    const allowed = client.user!.allows("READ", topics, (later) => {
      if (client.isClosed) return;
      if (later === null)
        return done({ code: reason.serverUnavailable, message: "the cluster cannot be asked for permissions now" });
      // Calls `open` again instead of continuing here, because the session may have moved to another gateway meanwhile. The cluster's answers are remembered,
      // so the cluster is not asked again.
      this.#open(client, packet, done);
    });
    if (allowed === null) return false;
    const hidden = new Set(topics.filter((_, index) => !allowed[index]));
    this.subscribing.restrict(session, client, hidden);
    this.subscribing.dropDeliveries(session, hidden);
    return true;
  }

  /**
   * Called after the client has got its CONNACK. Repeats the messages that were in flight on the earlier connection, and then sends those that have come
   * meanwhile.
   */
  resume(session: Session): void {
    this.shares.refresh(session);
    session.isReading = false;
    const { distributor, retained, sending } = this;
    repeatDeliveries(session, { distributor, retained, sending, history: this.ports.history }, () =>
      this.pump(session),
    );
  }

  /** Called when a message is no longer in flight to the client. Repeats the next message of the earlier connection, or sends new ones. */
  sendNext(session: Session): void {
    const next = session.unrepeated.shift();
    if (next !== undefined) this.sending.repeat(session, next);
    this.pump(session);
  }

  /** Sends the client more of the messages that wait for it. Called when the client can take more messages. */
  pump(session: Session): void {
    this.distributor.pump(session);
    this.shares.pump(session);
  }

  /** Called when the client has received a message of QoS 2 (PUBREC). Stores this if the session outlives its connection, and then sends PUBREL. */
  release(session: Session, delivery: Delivery): void {
    if (delivery.phase === "released") return session.client?.sendRelease(delivery.packetId);
    if (delivery.phase === "releasing") return;
    session.outbox.forget(delivery);
    delivery.phase = "releasing";
    const released = (): void => {
      delivery.phase = "released";
      session.client?.sendRelease(delivery.packetId);
    };
    if (session.isPersistent) this.state.save(session, released);
    else released();
  }

  /** Called when the connection of a client has ended. */
  onClosed(client: Client): void {
    this.clients.delete(client);
    const { session } = client;
    client.session = null;
    if (session?.client !== client) return;
    session.client = null;
    for (const delivery of [...session.outbox.all()]) {
      if (delivery.settle === null) continue;
      // An unacknowledged message of QoS 1 goes to another member of the shared subscription. One of QoS 2 must not go to another client: either this client
      // gets it later, or nobody does.
      if (delivery.qos === 1) session.outbox.remove(delivery);
      if (delivery.qos === 1 || !session.isPersistent) delivery.settle(delivery.qos === 2);
    }
    session.inbox.disconnect();
    this.distributor.detach(session);
    this.shares.refresh(session);
    if (this.sessions.get(session.clientId) === session) this.leave(session, true);
  }

  /**
   * Called for a session without a connection. Publishes the session's will if that is due. Then ends the session if that is due, and otherwise stores it.
   * `isLost`: the session was connected until now, and has lost either its connection or the whole gateway that had it. In this case, the delay before the will
   * is published and the time until the session ends are counted from now.
   */
  leave(session: Session, isLost: boolean): void {
    const nowMs = this.ports.clock.wallMs();
    const { expirySeconds, will } = session;
    if (isLost) {
      const delaySeconds = Math.min(will?.properties.willDelaySeconds ?? 0, expirySeconds);
      session.willAtMs = will === null ? Number.POSITIVE_INFINITY : nowMs + delaySeconds * 1_000;
      session.endsAtMs = expirySeconds === neverExpires ? Number.POSITIVE_INFINITY : nowMs + expirySeconds * 1_000;
    }
    if (session.willAtMs <= nowMs) this.#wills.publish(session);
    if (session.endsAtMs <= nowMs) return this.#end(session);
    if (Number.isFinite(Math.min(session.willAtMs, session.endsAtMs))) this.#due.add(session);
    this.state.save(session);
  }

  /** Ends a session, and deletes what is stored of it. */
  #end(session: Session): void {
    if (session.will !== null) this.#wills.publish(session);
    this.forget(session, true);
    this.ownership.onRemoved(session.clientId);
    this.state.remove(session, this.table.receiptsOf(session.clientId));
  }

  /** Removes the session from this gateway. Its records in Kafka stay. `isEnded`: no other gateway has the session either. */
  forget(session: Session, isEnded = false): void {
    if (this.sessions.get(session.clientId) === session) {
      this.sessions.delete(session.clientId);
      this.room.release(session.clientId);
    }
    this.#due.delete(session);
    for (const subscription of [...session.subscriptions.values()]) this.subscribing.remove(subscription, isEnded);
  }

  /** Does what is due at this time, for clients, sessions and lost gateways. Call this every second. */
  tick(): void {
    const nowMs = this.nowMs();
    for (const client of this.clients) client.checkProgress(nowMs);
    const wallMs = this.ports.clock.wallMs();
    for (const session of this.#due) {
      // Another gateway is taking over this session. That gateway publishes the session's will and ends the session.
      if (session.nextOwner !== null) continue;
      if (session.willAtMs <= wallMs) {
        this.#wills.publish(session);
        this.state.save(session);
      }
      if (session.endsAtMs <= wallMs) this.#end(session);
    }
    this.ownership.tick(nowMs);
    this.#rights.tick();
    this.shares.tick();
    this.progress.store();
  }

  /** The session as it is stored. */
  rowOf(session: Session): string {
    const owner = session.nextOwner ?? this.ports.members.self;
    return storedSession(session, { owner, positions: this.distributor.positionsOf(session), places: this.places });
  }

  /** Writes to the audit log that a client lacks a right, and returns the sentence that says so. */
  denied({ user }: Client, access: Access): string {
    this.ports.audit.access(user!.name, access, false);
    const { name, operation, type } = access;
    return `${user!.name} may not ${operation === "write" ? "write to" : operation} the ${type} ${name}`;
  }

  noteRefusal(client: Client, code: number, message: string): void {
    this.counts.refused++;
    const { remoteAddress } = client.channel;
    const fields = { clientId: client.session?.clientId, remoteAddress, code: `0x${code.toString(16)}` };
    this.ports.logger.debug(fields, message);
  }

  /** Disconnects all clients and stores their sessions. Calls back when that is done. */
  close(done: () => void): void {
    for (const client of [...this.clients]) client.disconnect(reason.serverShuttingDown);
    this.progress.writeRow(() => [], done);
  }
}
