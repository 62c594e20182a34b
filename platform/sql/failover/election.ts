// Decides which gateway runs the jobs of which group. All gateways of a cluster are members of one Kafka group. Unlike
// in the other services' elections, a leader goes on working while members come and go.
import { ClassicGroupMember, type ClientOptions } from "@blumfeld/client";
import type { Clock } from "@blumfeld/core/base";
import { sqlGatewaysGroup } from "@blumfeld/core/security";

export const sessionMs = 10_000;
const heartbeatMs = 1_000;

export interface Wish {
  /** The group to which the gateway's folder or its settings belong. */
  readonly own: string | null;
  /** For a gateway without one: the groups that it would take over, the best first. */
  readonly others: readonly string[];
  /** Whether its folder has jobs that the cluster lacks. Only a leader can store them there. */
  readonly bringsJobs?: boolean;
}

export interface Candidate extends Wish {
  readonly url: string;
  readonly held: string | null;
}

export interface Seat {
  readonly group: string;
  readonly memberId: string;
  readonly url: string;
}

/** A member gets at most one group. A group's own gateways come before spares, and among equals the holder keeps it. */
export function seatsOf(members: ReadonlyMap<string, Candidate>): Seat[] {
  const seats: Seat[] = [];
  const claims: ((candidate: Candidate) => readonly (string | null)[])[] = [
    ({ bringsJobs, own }) => (bringsJobs === true ? [own] : []),
    ({ own }) => [own],
    ({ others }) => others,
  ];
  for (const claimsOf of claims) {
    const wanted = [...members].flatMap(([memberId, candidate]) =>
      claimsOf(candidate).map((group) => ({ group, memberId, url: candidate.url, isHeld: group === candidate.held })),
    );
    for (const { group, memberId, url } of wanted.sort((one, other) => Number(other.isHeld) - Number(one.isHeld)))
      if (group !== null && !seats.some((seat) => seat.group === group || seat.memberId === memberId))
        seats.push({ group, memberId, url });
  }
  return seats;
}

export interface ElectionOptions {
  readonly client: ClientOptions;
  readonly url: string;
  readonly clock: Clock;
  readonly onChange: () => void;
}

export class Election {
  readonly #options: ElectionOptions;
  #member: ClassicGroupMember | null = null;
  #wish: Wish = { own: null, others: [] };
  /** The wish that the last join has sent. */
  #sent = this.#wish;
  #round: { resolve(): void; reject(error: unknown): void } | null = null;
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** It is part of the metadata, because a coordinator does not rebalance for a member whose metadata is unchanged. */
  #rollCallCount = 0;
  seats: readonly Seat[] = [];
  /** The group that this gateway may lead. */
  held: string | null = null;
  /** Grows whenever another gateway may have had that group. */
  lossCount = 0;

  constructor(options: ElectionOptions) {
    this.#options = options;
  }

  get hasJoined(): boolean {
    return this.#member !== null;
  }

  /** Whether the coordinator cannot have removed this member yet. It needs no timer, so it is right after a freeze. */
  get isConfirmed(): boolean {
    return this.silenceMs < sessionMs;
  }

  get silenceMs(): number {
    return this.#options.clock.monotonicMs() - this.#confirmedMs;
  }

  /** Resolves when the seats reflect the wish. `isRollCall`: all members must respond anew, so dead ones lose theirs. */
  async ask(wish: Wish, isRollCall = false): Promise<void> {
    if (this.#member !== null && !isRollCall && JSON.stringify(wish) === JSON.stringify(this.#wish)) return;
    this.#wish = { ...wish };
    if (this.#member === null) return this.#join();
    this.#rollCallCount += Number(isRollCall);
    const round = new Promise<void>((resolve, reject) => {
      this.#round = { resolve, reject };
    });
    this.#member.rejoin("a gateway looks for jobs");
    await round;
  }

  async leave(): Promise<void> {
    const member = this.#member;
    this.#onEnded(new Error("the gateway has left the election"));
    await member?.close();
  }

  async #join(): Promise<void> {
    const { client, clock, onChange, url } = this.#options;
    const member = new ClassicGroupMember({
      ...client,
      groupId: sqlGatewaysGroup,
      protocolType: "blumfeld-sql",
      sessionTimeoutMs: sessionMs,
      heartbeatIntervalMs: heartbeatMs,
    });
    this.#member = member;
    const joining = member.start({
      protocols: () => {
        this.#sent = this.#wish;
        const metadata = encode({ ...this.#wish, url, held: this.held, rollCallCount: this.#rollCallCount });
        return [{ name: "v1", metadata, isCooperative: true }];
      },
      assign: ({ members }) => {
        const seats = seatsOf(
          new Map(members.map(({ memberId, metadata }) => [memberId, decode<Candidate>(metadata)])),
        );
        return new Map(members.map(({ memberId }) => [memberId, encode(seats)]));
      },
      onAssigned: ({ assignment, memberId }) => {
        this.seats = decode<Seat[]>(assignment);
        const held = this.seats.find((seat) => seat.memberId === memberId)?.group ?? null;
        if (held !== this.held) this.lossCount++;
        this.held = held;
        if (this.#sent === this.#wish) this.#round?.resolve();
        else member.rejoin("a gateway looks for jobs");
        onChange();
      },
      onRevoked: () => this.#onLost(),
      onError: (error) => this.#onEnded(error),
      onRequest: () => {
        const sentMs = clock.monotonicMs();
        return () => {
          this.#confirmedMs = Math.max(this.#confirmedMs, sentMs);
        };
      },
    });
    await joining.catch(async (error: unknown) => {
      await this.leave();
      throw error;
    });
  }

  #onEnded(error: unknown): void {
    this.#member = null;
    this.#onLost();
    this.#round?.reject(error);
  }

  #onLost(): void {
    this.held = null;
    this.seats = [];
    this.lossCount++;
  }
}

const encode = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const decode = <Value>(bytes: Buffer): Value => JSON.parse(bytes.toString()) as Value;
