// Checks from time to time which Kafka topics the users of all connected clients may read, because permissions may change while clients are subscribed. A
// client gets no messages of the topics that its user may not read, until the user has the permission again.
import { reason } from "../packets/reason-codes.ts";
import type { Client } from "./client.ts";
import type { Gateway } from "./gateway.ts";

/** How many seconds it takes to check the permissions of all clients once. */
const roundSeconds = 10;

export class ReadRights {
  private readonly gateway: Gateway;
  /** The clients that are still to be checked in this round. */
  private left: Iterator<Client> | null = null;

  constructor(gateway: Gateway) {
    this.gateway = gateway;
  }

  /**
   * Checks for some of the clients which Kafka topics their users may still read. Called every second, so that all clients are checked once in `roundSeconds`.
   */
  tick(): void {
    const { clients } = this.gateway;
    for (let count = Math.ceil(clients.size / roundSeconds); count > 0; count--) {
      this.left ??= clients.values();
      const next = this.left.next();
      if (next.done === true) {
        this.left = null;
        return;
      }
      this.check(next.value);
    }
  }

  private check(client: Client): void {
    const { session, user } = client;
    if (session === null || user === null || session.subscriptions.size === 0) return;
    const { subscribing } = this.gateway;
    const topics = subscribing.topicsOf(session);
    const allowed = user.allows("READ", topics, (later, isLoginRefused) => {
      // Without a valid login the permissions can never be checked again, so the client could go on reading after they were withdrawn.
      if (isLoginRefused === true) return client.disconnect(reason.notAuthorized, "the login is no longer valid");
      // The cluster has answered. Check the client's subscriptions once more, because they may have changed meanwhile. The answer is remembered, so the cluster
      // is not asked for it again. If the cluster could not answer (`later` is null), the client may read the same topics as before, until it is checked again
      // about `roundSeconds` later.
      if (later !== null && !client.isClosed) this.check(client);
    });
    if (allowed !== null) subscribing.restrict(session, new Set(topics.filter((_, index) => !allowed[index])));
  }
}
