// A simulated Connect worker. Its herder, the part that decides which worker runs what, is the real one, and everything around it is simulated. Each method
// does one thing that a real worker does by itself. It returns a description of what it has done, or null if there is nothing to do.

import type { GroupAssignment, WorkerState } from "@blumfeld/connect/group/worker-protocol.ts";
import { ClusterConfig } from "@blumfeld/connect/herder/cluster-config.ts";
import { Membership } from "@blumfeld/connect/herder/membership.ts";
import { planWork, type Running } from "@blumfeld/connect/herder/plan.ts";
import type { WorkItem } from "@blumfeld/connect/herder/work.ts";
import type { ConfigRecord } from "@blumfeld/connect/topics/config-records.ts";

export class SimWorker {
  readonly name: string;
  readonly config = new ClusterConfig();
  readonly membership = new Membership();
  readonly running = new Map<WorkItem, Running>();
  /** Connectors whose new task configurations this worker still has to write to the config topic. */
  readonly newTasks: string[] = [];
  /** What this worker told the group when it joined the current rebalance; null if it has not joined yet. */
  joined: WorkerState | null = null;
  /** The time at which this worker asks for another rebalance. In that one, the group assigns the connectors and tasks of a worker that has disappeared. */
  roundAtMs: number | null = null;
  #incarnation = 0;
  #waiting: { readonly assignment: GroupAssignment; readonly isLeader: boolean } | null = null;
  #delayMs = 0;
  #wantsRound = false;

  constructor(name: string) {
    this.name = name;
  }

  get memberId(): string {
    return `${this.name}-${this.#incarnation}`;
  }

  read(records: readonly ConfigRecord[], count: number): string | null {
    const from = Math.max(0, this.config.nextOffset);
    if (from >= records.length) return null;
    const until = Math.min(records.length, from + count);
    for (let offset = from; offset < until; offset++) this.config.replay(records[offset]!, offset);
    if (this.membership.mustShareAgain(this.config)) this.#wantsRound = true;
    return `reads to ${until}`;
  }

  /**
   * Joins the group, and tells it which connectors and tasks this worker has. Returns a description of this step. Returns null if the worker has joined
   * already, or first has to stop connectors or tasks that were revoked.
   */
  join(): string | null {
    if (this.joined !== null || [...this.running.keys()].some((item) => !this.membership.work.has(item))) return null;
    this.#waiting = null;
    this.joined = this.membership.state(this.name, this.config.nextOffset);
    return "tells what it has";
  }

  assigned(assignment: GroupAssignment, isLeader: boolean): void {
    this.#waiting = { assignment, isLeader };
    this.joined = null;
  }

  takeAssignment(): string | null {
    if (this.#waiting === null) return null;
    const { assignment, isLeader } = this.#waiting;
    // As in a real worker, an assignment takes effect only when the worker has read the config topic as far as the leader had read it.
    if (this.config.nextOffset < assignment.configOffset) return null;
    this.#waiting = null;
    this.membership.take(assignment, isLeader);
    this.#delayMs = assignment.delayMs;
    this.roundAtMs = null;
    if (assignment.revoked.length > 0 || this.membership.mustShareAgain(this.config)) this.#wantsRound = true;
    return `gets ${assignment.assigned.length}, loses ${assignment.revoked.length}`;
  }

  /** Whether this worker asks for a rebalance now. */
  wantsRound(nowMs: number): boolean {
    if (this.#delayMs > 0) this.roundAtMs = nowMs + this.#delayMs;
    this.#delayMs = 0;
    const isDue = this.roundAtMs !== null && this.roundAtMs <= nowMs;
    if (isDue) this.roundAtMs = null;
    const wants = this.#wantsRound || isDue;
    this.#wantsRound = false;
    return wants;
  }

  /**
   * Takes one random step of what this worker has to do, such as starting or stopping a task. Returns a description of the step; null if there is nothing to
   * do.
   */
  work(random: { below(bound: number): number }): string | null {
    const plan = planWork(this.config, this.membership.work, this.running);
    const steps: (() => string)[] = [
      ...plan.stop.map((item) => () => {
        this.running.delete(item);
        return `stops ${item}`;
      }),
      ...plan.changeTargets.map(({ item, running }) => () => {
        this.running.set(item, running);
        if (running.target === "STARTED" && this.config.connectors.has(item)) this.newTasks.push(item);
        return `changes ${item} to ${running.target}`;
      }),
      ...plan.start.map(({ item, running }) => () => {
        this.running.set(item, running);
        if (running.target === "STARTED" && this.config.connectors.has(item)) this.newTasks.push(item);
        return `starts ${item}`;
      }),
    ];
    return steps.length === 0 ? null : steps[random.below(steps.length)]!();
  }

  /** The group has removed this worker. It stops everything at once, and joins again as a new member. */
  lose(): void {
    this.membership.lose();
    this.running.clear();
    this.#waiting = null;
    this.joined = null;
    this.roundAtMs = null;
    this.#incarnation++;
  }
}
