// Checks from time to time the logins and permissions of all connected clients, because they may change while a client is
// connected. A client gets no messages of the topics that its user may not read, until the user has the permission again.

import { housekeepingMs } from "@blumfeld/core/base";
import { reason } from "../packets/reason-codes.ts";
import type { Session } from "../session/session.ts";
import type { Client } from "./client.ts";
import type { Gateway } from "./gateway.ts";
import type { ClientUser } from "./ports.ts";

/** How long it takes to check all clients once. */
const roundMs = 5000;

export class ConnectedRights {
  readonly #gateway: Gateway;
  /** The clients that are still to be checked in this round. */
  #left: Client[] = [];
  #countPerTick = 0;
  #tickCount = 0;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Checks some of the clients. Called every second, so that all are checked once in `roundSeconds`. */
  tick(): void {
    const { clients, ports } = this.#gateway;
    const roundSeconds = Math.ceil(housekeepingMs(ports.timers, roundMs) / 1000);
    if (this.#tickCount++ % roundSeconds === 0) {
      this.#left = [...clients];
      this.#countPerTick = Math.ceil(clients.size / roundSeconds);
    }
    for (const client of this.#left.splice(-this.#countPerTick)) {
      const { session, user } = client;
      user?.confirm?.();
      if (session === null || user === null || user.isEnded === true) continue;
      this.#checkWill(client, session, user);
      this.#checkReading(client, session, user);
    }
    for (const client of clients) if (client.user?.isEnded === true) this.#end(client);
  }

  #end(client: Client): void {
    if (client.isClosed) return;
    const { session, user } = client;
    if (session !== null) session.isWillBarred = true;
    this.#gateway.ports.audit.failedLogin(user!.name, client.channel.remoteAddress);
    client.disconnect(reason.notAuthorized, "the login is no longer valid");
  }

  #checkWill(client: Client, session: Session, user: ClientUser): void {
    const { will } = session;
    const topic =
      will === null || session.user === null ? undefined : this.#gateway.publishing.placeOf(will.topic)?.topic;
    if (topic === undefined) return;
    const note = (allowed: readonly boolean[] | null): void => {
      if (allowed !== null && session.client === client)
        session.isWillBarred = allowed[0] !== true || client.names?.writable.has(will!.topic) === false;
    };
    note(user.allows("WRITE", [topic], note));
  }

  #checkReading(client: Client, session: Session, user: ClientUser): void {
    const { subscribing } = this.#gateway;
    const resources = session.subscriptions.size === 0 ? [] : subscribing.resourcesOf(session);
    const allowed = user.allows("READ", resources, (later, isLoginRefused) => {
      // Without a valid login the permissions can never be checked again, so the client could go on reading after they were withdrawn.
      if (isLoginRefused === true) return this.#end(client);
      // The cluster has answered. Check the client's subscriptions once more, because they may have changed meanwhile. The answer is remembered, so the cluster
      // is not asked for it again. If the cluster could not answer (`later` is null), the next round asks again.
      if (later !== null && !client.isClosed) this.#checkReading(client, session, user);
    });
    // If the user's ACLs have changed and the answer is late, the messages wait for it. So none is lost, and none goes to a
    // client that may not have it.
    if (allowed === null) return client.hold(user.isInDoubt?.(resources) === true);
    subscribing.restrict(session, client, new Set(resources.filter((_, index) => !allowed[index])));
    client.hold(false);
  }
}
