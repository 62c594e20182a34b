// The connection of one client: reads its packets in their order, checks what the standards ask of a client, and sends packets. While a login, an authorization
// or a quota makes the client wait, nothing more is read.
//
//   new → connecting   CONNECT came; AUTH packets may follow
//   connecting → open  CONNACK 0 was sent
//   any → closed       the connection has ended, or is ending

import { limits } from "../base/limits.ts";
import {
  encodeAuth,
  encodeConnack,
  encodeDisconnect,
  pingresp,
  type SentPublish,
  sendAck,
  sendPublish,
} from "../packets/encode.ts";
import {
  type AckPacket,
  type AckType,
  type ClientPacket,
  type ConnectPacket,
  type DisconnectPacket,
  packetType,
  type Version,
} from "../packets/packet.ts";
import { PacketStream } from "../packets/packet-stream.ts";
import type { Properties } from "../packets/properties.ts";
import { MqttProblem, protocolError, reason, UnsupportedVersion } from "../packets/reason-codes.ts";
import { neverExpires, type Session } from "../session/session.ts";
import { NameRights } from "../topics/name-rights.ts";
import { Authentication } from "./authentication.ts";
import type { Gateway } from "./gateway.ts";
import type { Channel, ClientUser } from "./ports.ts";

type Stage = "new" | "connecting" | "open" | "closed";

export class Client {
  readonly channel: Channel;
  /** When the client's last packet arrived, by the monotonic clock. */
  receivedMs: number;
  /** How long the client may send nothing before its connection is closed. Infinity: as long as it likes. */
  silenceMsMax: number = limits.connectMsMax;
  session: Session | null = null;
  user: ClientUser | null = null;
  /** The identifier in the CONNECT, or the one that the gateway has assigned. */
  clientId = "";
  version: Version = 4;
  /** Whether the client is a bridge that speaks MQTT 3.1.1, and so cannot ask for the options that a bridge needs. */
  isBridge = false;
  /** The topic names that the client has given an alias, by the alias. */
  readonly aliases = new Map<number, string>();
  /**
   * Set while the gateway reads no packets from this client, because too many of its messages still wait for Kafka. Call this function to continue reading.
   * Otherwise null.
   */
  onAcknowledged: (() => void) | null = null;
  /** MQTT 5's enhanced authentication, in which client and server exchange several messages. Null if the client's CONNECT names no authentication method. */
  #authentication: Authentication | null = null;
  readonly #gateway: Gateway;
  readonly #stream: PacketStream;
  #stage: Stage = "new";
  /** Each call of `block` adds 1, and the function that it returns subtracts 1 again. While this number is above 0, no packet is read from the client. */
  #blocks = 0;
  #isReading = false;
  #isThrottled = false;
  #isHeld = false;
  #nameRights: NameRights | null = null;
  /** Whether the connection has ended. Packets that arrived before may still wait to be handled. */
  #isPeerGone = false;
  /** `bytes`: how many bytes the client has received. `sinceMs`: since when this number has not changed although more bytes wait to be sent. */
  #taken = { bytes: 0, sinceMs: 0 };
  #packetBytesMax = Number.POSITIVE_INFINITY;

  constructor(gateway: Gateway, channel: Channel, nowMs: number) {
    this.#gateway = gateway;
    this.channel = channel;
    this.receivedMs = nowMs;
    this.#stream = new PacketStream(gateway.settings.packetBytesMax);
  }

  get isClosed(): boolean {
    return this.#stage === "closed";
  }

  /** Whether messages may be sent to the client now. `Gateway.pump` is called when that becomes true again. */
  get isReady(): boolean {
    return this.#stage === "open" && !this.#isThrottled && !this.#isHeld && !this.#isPeerGone && !this.channel.isFull;
  }

  /** The MQTT topic names that the client may read and write now. Null: all. */
  get names(): NameRights | null {
    const rules = this.user!.nameRules ?? null;
    if (rules === null) return null;
    if (this.#nameRights?.rules !== rules) this.#nameRights = new NameRights(rules, this.user!.name, this.clientId);
    return this.#nameRights;
  }

  /** Lets the client's messages wait, or go on. */
  hold(isHeld: boolean): void {
    const isReleased = this.#isHeld && !isHeld;
    this.#isHeld = isHeld;
    if (isReleased) this.onDrain();
  }

  /** Closes the connection if the client sends nothing, or reads nothing, for too long. Called every second. */
  checkProgress(nowMs: number): void {
    const { isFull, sentBytes } = this.channel;
    if (!isFull || sentBytes !== this.#taken.bytes) this.#taken = { bytes: sentBytes, sinceMs: nowMs };
    if (nowMs - this.#taken.sinceMs > limits.unreadMsMax)
      return this.disconnect(reason.implementationError, "the client reads nothing");
    // While the gateway reads nothing from this client, it cannot tell whether the client is silent.
    if (nowMs - this.receivedMs > this.silenceMsMax && this.#blocks === 0 && !isFull)
      this.disconnect(reason.keepAliveTimeout, "nothing came within one and a half times the keep alive");
  }

  onBytes(chunk: Buffer): void {
    if (this.#stage === "closed") return;
    // The time for the CONNECT counts from the beginning of the connection, however slowly its bytes arrive.
    if (this.#stage !== "new") this.receivedMs = this.#gateway.nowMs();
    this.#stream.push(chunk);
    this.#read();
  }

  onDrain(): void {
    if (this.session !== null && this.#stage === "open") this.#gateway.pump(this.session);
  }

  /**
   * Called when the connection has ended, whatever the cause. A client may send a message and its DISCONNECT, and close the connection without waiting for
   * anything. If these packets still wait, for example for a permission, they are handled first.
   */
  onClose(): void {
    this.#isPeerGone = true;
    if (this.#blocks === 0 || (this.#stage !== "open" && !this.#stream.hasBytes)) this.#close(false);
  }

  /** Reads nothing more from the client until the returned function is called. */
  block(): () => void {
    this.#blocks++;
    if (this.#blocks === 1) this.channel.pause();
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#blocks--;
      if (this.#blocks > 0 || this.#stage === "closed") return;
      this.receivedMs = this.#gateway.nowMs();
      this.channel.resume();
      this.#read();
    };
  }

  #read(): void {
    // If this method is called while a packet is being handled, the loop below is already running. It also handles the packets that come next.
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (this.#blocks === 0 && this.#stage !== "closed") {
        const packet = this.#stream.next();
        if (packet === null) break;
        this.#onPacket(packet);
      }
    } catch (error) {
      if (!(error instanceof MqttProblem)) throw error;
      this.refuse(error);
    } finally {
      this.#isReading = false;
    }
    if (this.#isPeerGone && this.#blocks === 0) this.#close(false);
  }

  #onPacket(packet: ClientPacket): void {
    const gateway = this.#gateway;
    const session = this.session;
    if (this.#stage === "connecting" && packet.type !== packetType.auth) {
      if (packet.type === packetType.disconnect) return this.#close(true);
      throw protocolError("the client sends other packets while it logs in");
    }
    switch (packet.type) {
      case packetType.connect:
        return this.#onConnect(packet);
      case packetType.publish:
        return gateway.publishing.onPublish(this, session!, packet);
      case packetType.pubrel:
        return gateway.publishing.onRelease(this, session!, packet.packetId);
      case packetType.puback:
      case packetType.pubrec:
      case packetType.pubcomp:
        return this.#onAck(session!, packet);
      case packetType.subscribe:
        return gateway.subscribing.onSubscribe(this, session!, packet);
      case packetType.unsubscribe:
        return gateway.subscribing.onUnsubscribe(this, session!, packet);
      case packetType.pingreq:
        return this.channel.send(pingresp);
      case packetType.disconnect:
        return this.#onDisconnect(session!, packet);
      case packetType.auth:
        if (this.#authentication === null) throw protocolError("AUTH on a connection without an authentication method");
        return this.#authentication.onPacket(packet);
    }
  }

  #onConnect(packet: ConnectPacket): void {
    this.#stage = "connecting";
    this.version = packet.version;
    this.isBridge = packet.isBridge === true && packet.version === 4;
    this.#stream.version = packet.version;
    const { clientId, isClean, properties, version } = packet;
    if (clientId === "" && version === 4 && !isClean)
      throw new MqttProblem(reason.clientIdInvalid, "a client without an identifier needs clean session 1");
    if (clientId.length > limits.clientIdCharsMax)
      throw new MqttProblem(
        reason.clientIdInvalid,
        `a client identifier has more than ${limits.clientIdCharsMax} characters`,
      );
    this.#packetBytesMax = properties.packetBytesMax ?? Number.POSITIVE_INFINITY;
    const { authenticationData, authenticationMethod } = properties;
    if (authenticationMethod === undefined) return this.#open(packet, {});
    this.#authentication = new Authentication(this, this.#gateway.ports, authenticationMethod);
    this.#authentication.begin(authenticationData, (user, data) => {
      this.user = user;
      this.#open(packet, { authenticationMethod, authenticationData: data });
    });
  }

  /** Opens the client's session, and answers the CONNECT. `login`: what the CONNACK says about the login. */
  #open(packet: ConnectPacket, login: Properties): void {
    const { keepAliveSeconds, version } = packet;
    this.silenceMsMax = Number.POSITIVE_INFINITY;
    const unblock = this.block();
    this.#gateway.connect(this, packet, (outcome) => {
      if (this.#stage === "closed") return;
      if ("code" in outcome) return this.refuse(new MqttProblem(outcome.code, outcome.message));
      if (keepAliveSeconds > 0) this.silenceMsMax = keepAliveSeconds * 1_500;
      this.receivedMs = this.#gateway.nowMs();
      this.#stage = "open";
      const { isSessionPresent, session } = outcome;
      const answer = { ...this.#answerTo(packet, session), ...login };
      this.channel.send(encodeConnack(version, { isSessionPresent, code: reason.success, properties: answer })!);
      this.#gateway.resume(session);
      unblock();
    });
  }

  #answerTo({ clientId, properties }: ConnectPacket, session: Session): Properties {
    const answer: Properties = { topicAliasMaximum: limits.topicAliasMax, receiveMaximum: limits.receiveMaximum };
    answer.packetBytesMax = this.#gateway.settings.packetBytesMax;
    if (clientId === "") answer.assignedClientId = session.clientId;
    if ((properties.sessionExpirySeconds ?? 0) !== session.expirySeconds)
      answer.sessionExpirySeconds = session.expirySeconds;
    return answer;
  }

  #onAck(session: Session, { code, packetId, type }: AckPacket): void {
    const gateway = this.#gateway;
    const version = this.version;
    const delivery = session.outbox.get(packetId);
    if (type === packetType.pubrec) {
      if (delivery?.qos !== 2 || (code < 0x80 && delivery.phase === "storing")) {
        if (code < 0x80) sendAck(this.channel, version, packetType.pubrel, packetId, reason.packetIdNotFound);
        return;
      }
      if (code < 0x80) return gateway.release(session, delivery);
    } else if (delivery === undefined || delivery.qos !== (type === packetType.puback ? 1 : 2)) return;
    session.outbox.remove(delivery);
    session.isChanged = true;
    delivery.settle?.(true);
    gateway.sendNext(session);
  }

  #onDisconnect(session: Session, { code, properties }: DisconnectPacket): void {
    const { sessionExpirySeconds } = properties;
    if (sessionExpirySeconds !== undefined) {
      if (session.expirySeconds === 0 && sessionExpirySeconds > 0)
        throw protocolError("DISCONNECT gives an expiry to a session that had none");
      session.expirySeconds = Math.min(sessionExpirySeconds, this.#gateway.settings.expirySecondsMax);
    }
    if (code === reason.success) session.will = null;
    this.#close(true);
  }

  /** Ends the connection because of something that the client did, and tells it why. */
  refuse(problem: MqttProblem): void {
    const stage = this.#stage;
    const version = this.version;
    const { code, message } = problem;
    if (stage === "closed") return;
    this.#gateway.noteRefusal(this, code, message);
    if (stage === "open") return this.disconnect(code, message);
    const level = problem instanceof UnsupportedVersion ? problem.level : null;
    // Send a CONNACK only if the peer has sent a CONNECT, even if that asks for an unsupported version. Any other peer gets no answer.
    if (stage === "connecting" || level !== null) {
      const answer = encodeConnack((level ?? version) < 5 ? 4 : 5, { isSessionPresent: false, code });
      if (answer !== null) this.channel.send(answer);
    }
    this.#close(true);
  }

  /** Ends the connection. Clients of MQTT 5 get the reason. */
  disconnect(code: number, message?: string): void {
    if (this.#stage === "closed") return;
    if (this.#stage === "open" && this.version === 5) {
      const explained = encodeDisconnect(code, message === undefined ? undefined : { reasonString: message });
      this.channel.send(explained.length <= this.#packetBytesMax ? explained : encodeDisconnect(code));
    }
    this.#close(true);
  }

  disconnectForError(message: string): void {
    this.disconnect(reason.unspecifiedError, message);
  }

  #close(isEnding: boolean): void {
    if (this.#stage === "closed") return;
    this.#stage = "closed";
    if (this.user?.isEnded === true && this.session?.client === this) this.session.isWillBarred = true;
    this.#authentication?.close();
    if (isEnding) this.channel.end();
    this.#gateway.onClosed(this);
  }

  /** Sends a PUBLISH to the client. Returns false if the packet is larger than the client accepts. It is then not sent. */
  sendPublish(publish: SentPublish): boolean {
    const gateway = this.#gateway;
    const user = this.user;
    const size = sendPublish(this.channel, this.version, publish, this.#packetBytesMax);
    if (size < 0) {
      gateway.counts.tooLarge++;
      return false;
    }
    gateway.counts.sent[publish.qos]! += 1;
    const waitMs = user!.use("READ", this.session!.clientId, size);
    if (waitMs > 0) this.#throttleSending(waitMs);
    return true;
  }

  sendRelease(packetId: number): void {
    this.sendAck(packetType.pubrel, packetId, reason.success);
  }

  sendAck(type: AckType, packetId: number, code: number): void {
    if (this.#stage === "open") sendAck(this.channel, this.version, type, packetId, code);
  }

  sendAuth(code: number, authenticationMethod: string, authenticationData: Buffer): void {
    this.channel.send(encodeAuth(code, { authenticationMethod, authenticationData }));
  }

  #throttleSending(waitMs: number): void {
    if (this.#isThrottled) return;
    this.#isThrottled = true;
    this.#gateway.after(Math.min(waitMs, limits.throttleMsMax), () => {
      this.#isThrottled = false;
      this.onDrain();
    });
  }

  /** The session expiry that a CONNECT asks for. In MQTT 3.1.1 a session either ends with its connection (0) or never expires. */
  static expiryOf({ isClean, properties, version }: ConnectPacket): number {
    return version === 5 ? (properties.sessionExpirySeconds ?? 0) : isClean ? 0 : neverExpires;
  }
}
