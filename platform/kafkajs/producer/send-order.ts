// Keeps the messages of each topic in the order of the `send` calls. A call first looks up its topics' partitions,
// which takes longer for some calls than for others, and calls with other acks or compression use another client.
import { deferred } from "../base/deferred.ts";

/** The place of one call among the calls for its topics. */
export interface Turn {
  /** Resolves when the call may give its messages to its client. Never rejects. */
  readonly ready: Promise<unknown>;
  /** Call this when the client has the messages. From then on the client keeps their order. */
  pass(): void;
}

interface Call {
  readonly client: object;
  /** Resolves when this call and all before it have given their messages to a client, or have failed. */
  readonly passed: Promise<void>;
  /** Resolves when this call and all before it are acknowledged or have failed. */
  readonly settled: Promise<void>;
}

export class SendOrder {
  /** The latest call for each topic that has unsettled calls. A topic that is missing holds up no other topic. */
  readonly #latest = new Map<string, Call>();

  /** Starts `send` at once, and tells it when its turn has come. */
  run<Result>(topics: readonly string[], client: object, send: (turn: Turn) => Promise<Result>): Promise<Result> {
    const before = topics.flatMap((topic) => this.#latest.get(topic) ?? []);
    const passed = deferred();
    const settled = deferred();
    const call = { client, passed: passed.promise, settled: settled.promise };
    for (const topic of topics) this.#latest.set(topic, call);
    // Two clients have two connections, so only an acknowledgement orders their messages.
    const ready = Promise.all(before.map((one) => (one.client === client ? one.passed : one.settled)));
    const sent = send({ ready, pass: passed.resolve });
    const leave = async (): Promise<void> => {
      await ready;
      passed.resolve();
      for (const one of before) await one.settled;
      for (const topic of topics) if (this.#latest.get(topic) === call) this.#latest.delete(topic);
      settled.resolve();
    };
    sent.then(leave, leave);
    return sent;
  }

  /** Resolves when the calls made so far are acknowledged or have failed. */
  idle(): Promise<unknown> {
    return Promise.all([...this.#latest.values()].map(({ settled }) => settled));
  }
}
