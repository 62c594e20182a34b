// Changes the voters at the leader (KIP-853), one change at a time. A change takes effect as soon as its record is appended; the next one waits until
// that record is committed. A new voter must be reachable and have caught up.
import { type TimerHandle, type Uuid, uuidZero, version } from "../../base/index.ts";
import { ApiKey, ErrorCode } from "../../protocol/index.ts";
import type { Voter, VoterChangeAnswer, VoterEndpoint } from "../base/metadata-quorum.ts";
import { voterControlRecords } from "../base/snapshot-writer.ts";
import { isVoterKey, sameEndpoints } from "../base/voter-set.ts";
import type { QuorumCore } from "../quorum-core.ts";
import type { Leader } from "./leader.ts";

export interface NewVoter {
  readonly id: number;
  readonly directoryId: Uuid;
  readonly endpoints: readonly VoterEndpoint[];
}

interface PendingChange {
  /** The offset of the record that changes the voters; -1 before that record is written. */
  offset: number;
  /** What the change is waiting for now, as an error message for the case that the change times out before its record is written. */
  waitsFor: string;
  readonly answer: (answer: VoterChangeAnswer) => void;
}

const none: VoterChangeAnswer = { errorCode: ErrorCode.NONE, message: null };
const kraftVersionFeature = "kraft.version";
/** How often the leader checks whether a new voter has caught up. */
const catchUpLookMs = 50;
/** A replica can become a voter only if it was caught up with the leader at some moment within this time before the request. */
export const caughtUpMsMax = 60 * 60 * 1000;

function refused(errorCode: ErrorCode, message: string): VoterChangeAnswer {
  return { errorCode, message };
}

export class VoterChanges {
  private readonly core: QuorumCore;
  private readonly leader: Leader;
  private readonly after: (delayMs: number, callback: () => void) => TimerHandle;
  private pending: PendingChange | null = null;
  /**
   * What each voter has reported about itself, such as its directory id, by voter id. Only used with kraft.version 0: the upgrade to version 1 needs these
   * reports.
   */
  private readonly reported = new Map<number, NewVoter>();

  constructor(core: QuorumCore, leader: Leader, after: (delayMs: number, callback: () => void) => TimerHandle) {
    this.core = core;
    this.leader = leader;
    this.after = after;
  }

  /** Why the voters cannot be changed now; null if they can. */
  private problem(): VoterChangeAnswer | null {
    const { core } = this;
    if (this.pending !== null)
      return refused(ErrorCode.REQUEST_TIMED_OUT, "another change of the voters is in progress");
    if (!this.leader.isEstablished) {
      return refused(ErrorCode.REQUEST_TIMED_OUT, "the leader has not committed a record of its epoch yet");
    }
    if (core.kraftVersion < 1)
      return refused(ErrorCode.UNSUPPORTED_VERSION, "voters can be changed only with kraft.version 1 or newer");
    if (core.history.latest.offset >= core.highWatermark) {
      return refused(ErrorCode.REQUEST_TIMED_OUT, "the last change of the voters is not committed yet");
    }
    return null;
  }

  /**
   * Adds a voter in four steps: 1. The leader checks that the node answers and supports the current kraft.version. 2. It waits until the node has caught up, at
   * most for the timeout. 3. It appends the record with the new voter. 4. With `ackWhenCommitted`, it answers only when this record is committed, otherwise at
   * once.
   */
  add(
    voter: NewVoter,
    options: { readonly timeoutMs: number; readonly ackWhenCommitted: boolean },
  ): Promise<VoterChangeAnswer> {
    const { core } = this;
    const problem = this.problem();
    if (problem !== null) return Promise.resolve(problem);
    if (core.voters.some(({ id }) => id === voter.id)) {
      return Promise.resolve(refused(ErrorCode.DUPLICATE_VOTER, `node ${voter.id} is already a voter`));
    }
    return this.begin(options.timeoutMs, (change) => {
      core.ask(
        voter,
        ApiKey.ApiVersions,
        { clientSoftwareName: "blumfeld", clientSoftwareVersion: version },
        ({ errorCode, supportedFeatures }) => {
          if (this.pending !== change) return;
          const range = supportedFeatures.find(({ name }) => name === kraftVersionFeature);
          if (errorCode !== ErrorCode.NONE) {
            this.finish(
              change,
              refused(ErrorCode.REQUEST_TIMED_OUT, `node ${voter.id} did not report which versions it supports`),
            );
          } else if (
            range === undefined ||
            range.minVersion > core.kraftVersion ||
            range.maxVersion < core.kraftVersion
          ) {
            const message = `node ${voter.id} does not support kraft.version=${core.kraftVersion}`;
            this.finish(change, refused(ErrorCode.INVALID_REQUEST, message));
          } else {
            this.addReached(change, voter, options.ackWhenCommitted);
          }
        },
        () => this.finish(change, refused(ErrorCode.REQUEST_TIMED_OUT, `node ${voter.id} could not be reached`)),
      );
    });
  }

  private addReached(change: PendingChange, voter: NewVoter, ackWhenCommitted: boolean): void {
    if (this.pending !== change) return;
    const { core } = this;
    const progress = core.observers.find({ id: voter.id, directoryId: voter.directoryId });
    const nowMs = core.options.clock.wallMs();
    if (progress === null || progress.lastCaughtUpMs <= nowMs - caughtUpMsMax || progress.lastCaughtUpMs < 0) {
      // Kafka refuses at once if the node has not caught up. Here the leader waits: a node that has just started, or was a voter until now, may need only a
      // moment, and the request's timeout allows for it.
      change.waitsFor = `node ${voter.id} has not caught up with the metadata log`;
      this.after(catchUpLookMs, () => this.addReached(change, voter, ackWhenCommitted));
      return;
    }
    this.write(change, [...core.voters, voter]);
    if (!ackWhenCommitted) change.answer(none);
  }

  remove(key: { readonly id: number; readonly directoryId: Uuid }, timeoutMs: number): Promise<VoterChangeAnswer> {
    const { core } = this;
    const problem = this.problem();
    if (problem !== null) return Promise.resolve(problem);
    const voter = core.voters.find((each) => isVoterKey(each, key));
    if (voter === undefined) {
      const message = `the quorum has no voter ${key.id} with directory ${key.directoryId}`;
      return Promise.resolve(refused(ErrorCode.VOTER_NOT_FOUND, message));
    }
    if (core.voters.length === 1) {
      return Promise.resolve(
        refused(ErrorCode.INVALID_REQUEST, `node ${key.id} is the only voter and cannot be removed`),
      );
    }
    return this.begin(timeoutMs, (change) =>
      this.write(
        change,
        core.voters.filter((each) => each !== voter),
      ),
    );
  }

  /**
   * Handles a voter's report of its addresses, and of the lowest and the highest kraft.version that it supports. While the cluster has kraft.version 0, the
   * leader keeps the report in memory. With a later kraft.version, the leader appends a record if the addresses have changed.
   */
  update(voter: NewVoter, supported: { readonly min: number; readonly max: number }): Promise<VoterChangeAnswer> {
    const { core } = this;
    if (core.kraftVersion < 1) {
      if (!core.voters.some(({ id }) => id === voter.id)) {
        return Promise.resolve(refused(ErrorCode.VOTER_NOT_FOUND, `node ${voter.id} is not a voter`));
      }
      this.reported.set(voter.id, voter);
      return Promise.resolve(none);
    }
    const known = core.voters.find((each) => isVoterKey(each, voter));
    if (known === undefined)
      return Promise.resolve(refused(ErrorCode.VOTER_NOT_FOUND, `node ${voter.id} is not a voter`));
    if (supported.min > core.kraftVersion || supported.max < core.kraftVersion) {
      const message = `node ${voter.id} does not support kraft.version=${core.kraftVersion}`;
      return Promise.resolve(refused(ErrorCode.INVALID_REQUEST, message));
    }
    if (sameEndpoints(known.endpoints, voter.endpoints)) return Promise.resolve(none);
    const problem = this.problem();
    if (problem !== null) return Promise.resolve(problem);
    return this.begin(core.settings.requestTimeoutMs, (change) =>
      this.write(
        change,
        core.voters.map((each) => (each === known ? { ...known, endpoints: voter.endpoints } : each)),
      ),
    );
  }

  /**
   * Upgrades kraft.version from 0 to 1. The configuration does not have the voters' directory ids, so the upgrade uses those that the voters have
   * reported to this leader.
   */
  upgrade(isValidateOnly: boolean): Promise<VoterChangeAnswer> {
    const { core } = this;
    if (this.pending !== null || !this.leader.isEstablished) {
      return Promise.resolve(refused(ErrorCode.REQUEST_TIMED_OUT, "the leader cannot change the voters yet"));
    }
    if (core.kraftVersion >= 1) return Promise.resolve(none);
    const voters: Voter[] = [];
    for (const { id } of core.voters) {
      const reported = id === core.nodeId ? this.self() : this.reported.get(id);
      if (reported === undefined) {
        const message = `voter ${id} has not reported its directory id yet: it may not support kraft.version=1, or not be running`;
        return Promise.resolve(refused(ErrorCode.INVALID_UPDATE_VERSION, message));
      }
      voters.push({ id, directoryId: reported.directoryId, endpoints: reported.endpoints });
    }
    if (isValidateOnly) return Promise.resolve(none);
    return this.begin(core.settings.requestTimeoutMs, (change) => {
      change.offset = this.leader.appendControls(voterControlRecords(1, voters));
    });
  }

  private self(): NewVoter {
    const { core } = this;
    return { id: core.nodeId, directoryId: core.options.directoryId, endpoints: core.ownEndpoints };
  }

  private begin(timeoutMs: number, work: (change: PendingChange) => void): Promise<VoterChangeAnswer> {
    return new Promise((resolve) => {
      const waitsFor = "the change of the voters was not committed in time";
      const change: PendingChange = { offset: -1, waitsFor, answer: resolve };
      this.pending = change;
      // The time limit of the request has passed. This ends only the wait for the answer: if the change's record is already written, it stays and may still be
      // committed.
      this.after(Math.max(timeoutMs, 0), () => {
        change.answer(refused(ErrorCode.REQUEST_TIMED_OUT, change.offset < 0 ? change.waitsFor : waitsFor));
        if (change.offset < 0 && this.pending === change) this.pending = null;
      });
      this.core.run(() => work(change));
    });
  }

  private write(change: PendingChange, voters: readonly Voter[]): void {
    const [, record] = voterControlRecords(this.core.kraftVersion, voters);
    change.offset = this.leader.appendControls([record!]);
  }

  private finish(change: PendingChange, answer: VoterChangeAnswer): void {
    if (this.pending === change) this.pending = null;
    change.answer(answer);
  }

  onHighWatermark(offset: number): void {
    const { pending } = this;
    if (pending !== null && pending.offset >= 0 && pending.offset < offset) this.finish(pending, none);
  }

  /** Called when this node stops leading. The pending change is answered with an error, because this node cannot know whether the change will be committed. */
  close(): void {
    const { pending } = this;
    this.pending = null;
    pending?.answer(refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, "this node no longer leads the quorum"));
  }
}

/** Whether a request names a complete voter: id, directory id and endpoints. */
export function isWholeVoter(voter: NewVoter): boolean {
  return voter.id >= 0 && voter.directoryId !== uuidZero && voter.endpoints.length > 0;
}
