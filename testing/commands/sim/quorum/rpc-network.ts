// The network of a simulated quorum. It carries requests and responses as whole protocol frames, which can be lost, delayed, doubled and reordered, on links
// that can be cut in one direction or both.
import {
  type ApiKey,
  apiOf,
  decodeRequestHead,
  decodeResponseFrame,
  encodeRequestFrame,
  encodeResponseFrame,
  type RequestInitOf,
  type ResponseInitOf,
  type ResponseOf,
} from "@blumfeld/core/protocol";
import type { QuorumAddress } from "@blumfeld/core/quorum";
import type { SimProcess, SimWorld } from "../world.ts";

/** The error for a request that got no response. `kind` has the same values as in the interface `Peers` (broker/peers). */
class SimSendFailure extends Error {
  readonly kind: "unreachable" | "timeout" | "closed";
  constructor(kind: "unreachable" | "timeout" | "closed") {
    super(kind);
    this.kind = kind;
  }
}

export interface RpcServer extends SimProcess {
  readonly id: number;
  /** Whether this node listens on that address now. Requests to its former addresses are refused. */
  isAt(host: string, port: number): boolean;
  serve(key: ApiKey, version: number, request: unknown): Promise<object | null> | object | null;
}

export interface LinkFaults {
  /** The chance that a request or a response is lost. */
  lossChance: number;
  /** The chance that a request arrives twice. */
  doubleChance: number;
  latencyMsMin: number;
  latencyMsMax: number;
}

export class RpcNetwork {
  readonly faults: LinkFaults = { lossChance: 0, doubleChance: 0, latencyMsMin: 0.2, latencyMsMax: 3 };
  /** The number of requests that were sent. */
  frameCount = 0;
  private readonly world: SimWorld;
  private readonly servers: readonly { readonly id: number; process: RpcServer | null }[];
  private readonly cut = new Set<string>();

  constructor(world: SimWorld, servers: readonly { readonly id: number; process: RpcServer | null }[]) {
    this.world = world;
    this.servers = servers;
  }

  /** From now on, loses all frames from one node to the other, until `heal` is called. */
  cutLink(from: number, to: number): void {
    this.cut.add(`${from}>${to}`);
  }

  heal(): void {
    this.cut.clear();
  }

  isCut(from: number, to: number): boolean {
    return this.cut.has(`${from}>${to}`);
  }

  send<Key extends ApiKey>(
    from: RpcServer,
    to: QuorumAddress,
    key: Key,
    request: RequestInitOf<Key>,
    timeoutMs: number,
  ): Promise<ResponseOf<Key>> {
    const { world } = this;
    const version = apiOf(key).latestStableVersion;
    const frame = Buffer.concat(encodeRequestFrame(key, version, { correlationId: 1, clientId: null }, request));
    return new Promise((resolve, reject) => {
      let isSettled = false;
      const settle = (work: () => void): void => {
        if (isSettled) return;
        isSettled = true;
        timer.cancel();
        work();
      };
      const timer = world.at(timeoutMs, from, () => settle(() => reject(new SimSendFailure("timeout"))));
      const target = this.servers.find(({ process }) => process?.isAt(to.host, to.port));
      const id = target?.id ?? this.servers.find(({ id: each }) => to.host === `node${each}`)?.id ?? -1;
      const deliver = (): void => {
        this.frameCount++;
        if (this.isCut(from.id, id) || world.chance(this.faults.lossChance)) return;
        const arriveAt = this.latencyMs();
        const process = target?.process;
        if (!process?.isAlive) {
          world.at(arriveAt, from, () => settle(() => reject(new SimSendFailure("unreachable"))));
          return;
        }
        world.at(arriveAt, process, () => {
          this.serve(process, key, version, frame, (answer) => {
            if (this.isCut(id, from.id) || world.chance(this.faults.lossChance)) return;
            world.at(this.latencyMs(), from, () => settle(() => resolve(decodeResponseFrame(key, version, answer))));
          });
        });
      };
      deliver();
      if (world.chance(this.faults.doubleChance)) deliver();
    });
  }

  private latencyMs(): number {
    const { latencyMsMax, latencyMsMin } = this.faults;
    return latencyMsMin + this.world.random.fraction() * (latencyMsMax - latencyMsMin);
  }

  private serve<Key extends ApiKey>(
    process: RpcServer,
    key: Key,
    version: number,
    frame: Buffer,
    answer: (frame: Buffer) => void,
  ): void {
    const head = decodeRequestHead(frame.subarray(4), true);
    if ("unsupported" in head) throw new Error(`the simulator sent an unsupported request of API ${key}`);
    const request = apiOf(key).decodeRequest(head.reader, version);
    const reply = (response: object | null): void => {
      if (response === null || !process.isAlive) return;
      const frames = encodeResponseFrame(key, version, 1, response as ResponseInitOf<Key>);
      answer(Buffer.concat(frames).subarray(4));
    };
    // Ignore an error in `serve` here: it ends the node, and the simulation sees it in the node's `failure`.
    void Promise.resolve()
      .then(() => process.serve(key, version, request))
      .then(reply, () => {});
  }
}
