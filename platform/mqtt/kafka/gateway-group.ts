// The group of all gateways of a cluster, which Kafka's group coordinator looks after. Each member learns who the others are. The leader of the group continues
// the work of gateways that are gone.
import { type Admin, ClassicGroupMember, type ClientOptions } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import type { Members } from "../gateway/ports.ts";

export interface GatewayGroupOptions {
  readonly client: ClientOptions;
  readonly admin: Admin;
  readonly groupId: string;
  /** The id of this run of this gateway. Each start of the gateway gets a new one. */
  readonly self: string;
  readonly transactionalId: string;
  readonly logger: Logger;
  /** Resolves when this gateway has applied everything that is in the topic of sessions now. */
  readonly readToEnd: () => Promise<void>;
  readonly fail: (error: unknown) => void;
}

const protocol = "blumfeld-mqtt-v1";
/** If a gateway sends no heartbeat to the group for this time, it counts as gone. */
const sessionTimeoutMs = 10_000;

export class GatewayGroup implements Members {
  readonly self: string;
  isLeader = false;
  readonly #options: GatewayGroupOptions;
  readonly #member: ClassicGroupMember;
  #runs: ReadonlySet<string> | null = null;

  constructor(options: GatewayGroupOptions) {
    const { client, groupId, self } = options;
    this.self = self;
    this.#options = options;
    this.#member = new ClassicGroupMember({ ...client, groupId, protocolType: "mqtt-gateway", sessionTimeoutMs });
  }

  get count(): number {
    return this.#runs?.size ?? 0;
  }

  /** Joins in the background. The first member of a group waits a few seconds for others, and clients need not wait for that. */
  join(): void {
    const { fail, self } = this.#options;
    this.#member
      .start({
        protocols: () => [{ name: protocol, metadata: Buffer.from(self), isCooperative: true }],
        assign: ({ members }) => {
          const all = Buffer.from(JSON.stringify(members.map(({ metadata }) => metadata.toString("utf8"))));
          return new Map(members.map(({ memberId }) => [memberId, all]));
        },
        onAssigned: ({ assignment, leaderId, memberId }) => {
          this.#runs = new Set(JSON.parse(assignment.toString("utf8")) as string[]);
          this.isLeader = leaderId === memberId;
        },
        onError: fail,
      })
      .catch((error: unknown) => {
        if ((error as { code?: string }).code !== "CLIENT_CLOSED") fail(error);
      });
  }

  isAlive(run: string): boolean | null {
    return this.#runs === null ? null : this.#runs.has(run);
  }

  seal(transactionalId: string, done: (error: unknown) => void): void {
    const { admin, readToEnd } = this.#options;
    // If the id is this gateway's own, nothing is left to do: when this gateway's producer started, it fenced the earlier producer with the same id.
    const isOwn = transactionalId === this.#options.transactionalId;
    const sealed = isOwn ? Promise.resolve() : admin.fenceProducer(transactionalId);
    sealed.then(readToEnd).then(
      () => done(null),
      (error: unknown) => done(error),
    );
  }

  readToEnd(done: (error: unknown) => void): void {
    this.#options.readToEnd().then(
      () => done(null),
      (error: unknown) => done(error),
    );
  }

  close(): Promise<void> {
    return this.#member.close();
  }
}
