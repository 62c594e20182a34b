// Sends requests to the active controller: by a function call if the controller is in this process, otherwise over the network. The node's own requests,
// such as heartbeats, are sent with its own login. All others are sent in an envelope with the principal and address of the client (KIP-590). If the controller
// changes, a request is sent again to the new one, until it times out. There is no queue: each request looks for the controller on its own.
import { type Clock, ipAddressBytes, sleep, type Timers } from "@blumfeld/core/base";
import type { Controller } from "@blumfeld/core/controller";
import {
  ApiKey,
  apiOf,
  decodeResponseFrame,
  ErrorCode,
  encodeRequestFrame,
  errorOf,
  type RequestInitOf,
  type RequestOf,
  type ResponseInitOf,
  writePrincipal,
} from "@blumfeld/core/protocol";
import type { ControllerChannel, ControllerOrigin } from "../base/interfaces.ts";
import { RequestError } from "../base/request-context.ts";
import type { Principal } from "../base/security-interfaces.ts";
import { type PeerAddress, PeerFailure, type Peers } from "../peers/index.ts";

/** The pause before a request is sent to the controller again. It is short, because after a controller has failed, the next one is known soon. */
const retryMs = 50;
/** The time limit of requests that have no timeout of their own. */
const requestMsDefault = 60_000;
/** The shortest time limit for a request to the active controller, even if the client asks for a shorter one. */
const requestMsMin = 1_000;
const controlLane = "control";
const loopback = Buffer.from([127, 0, 0, 1]);
/**
 * A connection answers one request after another. So heartbeats and changes of in-sync replicas have their own connections, as in Apache Kafka. If they had to
 * wait for a slow client request, the controller would fence this broker, or the broker's acknowledgements would be delayed.
 */
const ownLanes: ReadonlyMap<ApiKey, string> = new Map<ApiKey, string>([
  [ApiKey.BrokerHeartbeat, "heartbeat"],
  [ApiKey.BrokerRegistration, "heartbeat"],
  [ApiKey.AlterPartition, "in-sync"],
]);

/** Requests that only nodes send. They are sent to the controller as they are, all others in an envelope. */
const nodeKeys: ReadonlySet<ApiKey> = new Set<ApiKey>([
  ...[ApiKey.AllocateProducerIds, ApiKey.AlterPartition, ApiKey.AssignReplicasToDirs],
  ...[ApiKey.BrokerHeartbeat, ApiKey.BrokerRegistration, ApiKey.ControllerRegistration],
]);

export interface ControllerRouterOptions {
  /** This node's own controller, and the channel to it. Null on a node without the controller role. */
  readonly local: { readonly controller: Pick<Controller, "isActive">; readonly channel: ControllerChannel } | null;
  /** Returns the address of the quorum's leader; null while no leader is known. */
  readonly leaderAddress: () => PeerAddress | null;
  readonly nodeId: number;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Thrown if no active controller was reached. Another attempt may find it. */
class ControllerNotHere extends Error {
  override name = "ControllerNotHere";
}

export class ControllerRouter implements ControllerChannel {
  private readonly options: ControllerRouterOptions;
  private readonly closing = new AbortController();
  private isClosed = false;

  constructor(options: ControllerRouterOptions) {
    this.options = options;
  }

  async request<Key extends ApiKey>(
    key: Key,
    request: RequestOf<Key>,
    origin: ControllerOrigin,
  ): Promise<ResponseInitOf<Key>> {
    const { clock } = this.options;
    const timeoutMs = origin.timeoutMs > 0 ? Math.max(origin.timeoutMs, requestMsMin) : requestMsDefault;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      try {
        return await this.attempt(key, request, origin, deadlineMs - clock.monotonicMs());
      } catch (error) {
        if (!(error instanceof ControllerNotHere)) throw error;
        if (this.isClosed || clock.monotonicMs() + retryMs >= deadlineMs) {
          throw new RequestError(
            ErrorCode.REQUEST_TIMED_OUT,
            `no active controller responded in time: ${error.message}`,
          );
        }
      }
      await sleep(this.options.timers, retryMs, this.closing.signal);
    }
  }

  private async attempt<Key extends ApiKey>(
    key: Key,
    request: RequestOf<Key>,
    origin: ControllerOrigin,
    leftMs: number,
  ): Promise<ResponseInitOf<Key>> {
    const { leaderAddress, local, nodeId } = this.options;
    if (local?.controller.isActive) return this.askHere(local.channel, key, request, origin);
    const address = leaderAddress();
    if (address === null) throw new ControllerNotHere("the metadata quorum has no leader");
    if (address.id === nodeId)
      throw new ControllerNotHere("this node is the leader of the metadata quorum, but is not ready yet");
    const timeoutMs = Math.max(1, leftMs);
    return nodeKeys.has(key) || origin.listenerName === ""
      ? this.askDirectly(address, key, request, timeoutMs)
      : this.forward(address, key, request, origin, timeoutMs);
  }

  private async askHere<Key extends ApiKey>(
    channel: ControllerChannel,
    key: Key,
    request: RequestOf<Key>,
    origin: ControllerOrigin,
  ): Promise<ResponseInitOf<Key>> {
    try {
      return await channel.request(key, request, origin);
    } catch (error) {
      const isControllerNotHere = error instanceof RequestError && error.errorCode === ErrorCode.NOT_CONTROLLER;
      throw isControllerNotHere ? new ControllerNotHere(error.message) : error;
    }
  }

  private async askDirectly<Key extends ApiKey>(
    address: PeerAddress,
    key: Key,
    request: RequestOf<Key>,
    timeoutMs: number,
  ): Promise<ResponseInitOf<Key>> {
    const answer = await this.send(address, key, request as RequestInitOf<Key>, timeoutMs);
    const { errorCode } = answer as { readonly errorCode?: number };
    if (errorCode === ErrorCode.NOT_CONTROLLER)
      throw new ControllerNotHere(`node ${address.id} is not the active controller`);
    return answer as ResponseInitOf<Key>;
  }

  /**
   * Forwards a client's request in an envelope. The controller's answer comes in an envelope too; the response inside has the version of the client's request.
   */
  private async forward<Key extends ApiKey>(
    address: PeerAddress,
    key: Key,
    request: RequestOf<Key>,
    origin: ControllerOrigin,
    timeoutMs: number,
  ): Promise<ResponseInitOf<Key>> {
    const isOwnVersion = origin.apiKey === key && origin.apiVersion !== undefined;
    const version = isOwnVersion ? origin.apiVersion : apiOf(key).latestStableVersion;
    const head = { correlationId: 0, clientId: origin.clientId };
    const frame = Buffer.concat(encodeRequestFrame(key, version, head, request as RequestInitOf<Key>));
    const answer = await this.send(
      address,
      ApiKey.Envelope,
      {
        requestData: frame.subarray(4),
        requestPrincipal: principalBytes(origin.principal),
        // A client without an IP address is sent with the loopback address.
        clientHostAddress: ipAddressBytes(origin.clientAddress) ?? loopback,
      },
      timeoutMs,
    );
    if (answer.errorCode === ErrorCode.NOT_CONTROLLER)
      throw new ControllerNotHere(`node ${address.id} is not the active controller`);
    if (answer.errorCode !== ErrorCode.NONE || answer.responseData === null) {
      const { message } = errorOf(answer.errorCode);
      throw new RequestError(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        `controller ${address.id} refused the forwarded request: ${message}`,
      );
    }
    // Copied, because the received bytes are only valid in this round of the event loop, and the decoded response may refer to them.
    return decodeResponseFrame(key, version, Buffer.from(answer.responseData)) as ResponseInitOf<Key>;
  }

  private async send<Key extends ApiKey>(
    address: PeerAddress,
    key: Key,
    request: RequestInitOf<Key>,
    timeoutMs: number,
  ) {
    const lane = ownLanes.get(key) ?? controlLane;
    try {
      return await this.options.peers.request(address, key, request, { timeoutMs, lane });
    } catch (error) {
      if (!(error instanceof PeerFailure)) throw error;
      if (error.kind === "unsupported-version") throw new RequestError(ErrorCode.UNSUPPORTED_VERSION, error.message);
      throw new ControllerNotHere(error.message);
    }
  }

  /** Ends the pauses between attempts, so that the waiting requests fail at once. */
  close(): void {
    this.isClosed = true;
    this.closing.abort();
  }
}

function principalBytes({ isByToken = false, name, principalType }: Principal): Buffer {
  return writePrincipal({ type: principalType, name, tokenAuthenticated: isByToken });
}
