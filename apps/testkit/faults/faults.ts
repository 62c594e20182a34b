// The active faults of a cluster, in the order in which the test added them. Only the first one that matches applies to a request.
import {
  type ApiName,
  type ErrorName,
  errorCodeOf,
  Fault,
  type FaultAction,
  type FaultFilter,
  type LostPart,
} from "./fault.ts";
import { type RequestView, type TopicNames, viewOf } from "./request-view.ts";

export class Faults {
  readonly #active = new Set<Fault>();

  /**
   * Drops matching requests: the client gets no more answers on that connection and must wait for its request timeout. The broker carries out the request only
   * with `lose: "answer"`.
   * @example cluster.fault.drop({ api: "Fetch", nth: 3 })
   */
  drop({ lose = "request", ...filter }: FaultFilter & { readonly lose?: LostPart } = {}): Fault {
    return this.#add({ kind: "drop", lose }, filter);
  }

  /**
   * Closes the connection when a matching request arrives. With `lose: "answer"`, the broker carries out the request first, and the connection closes in place
   * of the answer.
   */
  disconnect({ lose = "request", ...filter }: FaultFilter & { readonly lose?: LostPart } = {}): Fault {
    return this.#add({ kind: "disconnect", lose }, filter);
  }

  /** Delays each matching request by `ms` of the cluster's time. Later requests on the same connection wait behind it. */
  delay({ ms, ...filter }: FaultFilter & { readonly ms: number }): Fault {
    if (!Number.isFinite(ms) || ms < 0) throw new RangeError(`ms=${ms} is not a time of 0 or more`);
    return this.#add({ kind: "delay", ms }, filter);
  }

  /**
   * The broker answers with this error for every topic, partition or group in the request, and the request has no effect.
   * @example cluster.fault.error({ api: "Produce", error: "NOT_LEADER_OR_FOLLOWER", times: 2 })
   */
  error({
    error,
    ...filter
  }: FaultFilter & { readonly api: ApiName | readonly ApiName[]; readonly error: ErrorName }): Fault {
    return this.#add({ kind: "error", errorCode: errorCodeOf(error) }, filter);
  }

  /** Ends all faults. */
  clear(): void {
    this.#active.clear();
  }

  #add(action: FaultAction, filter: FaultFilter): Fault {
    const fault = new Fault(action, filter, (ended) => this.#active.delete(ended));
    this.#active.add(fault);
    return fault;
  }

  /**
   * @internal Returns the fault that applies to this request, or null. Asks the faults in the order in which the test added them, and stops at the first that
   * applies. The faults after that one do not see the request, so they do not count it for their options `nth` and `times`.
   */
  strike(frame: Buffer, nodeId: number, names: TopicNames): { action: FaultAction; request: RequestView } | null {
    if (this.#active.size === 0) return null;
    const request = viewOf(frame, names);
    if (request === null) return null;
    for (const fault of [...this.#active]) if (fault.takes(request, nodeId)) return { action: fault.action, request };
    return null;
  }
}
