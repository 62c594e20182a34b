// The schemas of the users who have logged in. Each user has a store of their own, so that nobody gets from a cache what
// the registry would refuse them. A store shows a schema for writing only to a user who may write to the topic.
import { type Clock, RecentMap } from "@blumfeld/core/base";
import type { RegistryClient } from "@blumfeld/registry/client";
import type { User } from "@blumfeld/service";
import { restLimits } from "../base/limits.ts";
import type { RegistryAccess } from "../clients/registry-access.ts";
import { SchemaStore } from "../schemas/schema-store.ts";

type StoreArguments = ConstructorParameters<typeof SchemaStore>;

export interface UserSchemasParts {
  readonly registry: RegistryAccess;
  readonly clock: Clock;
  readonly argumentsFor: (client: RegistryClient) => StoreArguments;
  /** Rejects unless the user may write to the topic, and to the topic that the subject belongs to. */
  readonly requireWrite: (user: User, topic: string, subject: string) => Promise<void>;
}

/** How long the answers of the registry and the brokers count, since they depend on rights that may be withdrawn. */
const answerMsMax = 15_000;

class CheckedStore extends SchemaStore {
  readonly endMs: number;
  readonly #user: User;
  readonly #parts: UserSchemasParts;
  /** Until when the user counts as a writer of each topic. */
  readonly #writable = new RecentMap<string, number>(restLimits.schemaCountMax);

  constructor(user: User, parts: UserSchemasParts) {
    super(...parts.argumentsFor(parts.registry.clientFor(user)));
    this.endMs = parts.registry.hasLogin ? parts.clock.monotonicMs() + answerMsMax : Number.POSITIVE_INFINITY;
    this.#user = user;
    this.#parts = parts;
  }

  override writerFor(...asked: Parameters<SchemaStore["writerFor"]>): ReturnType<SchemaStore["writerFor"]> {
    const { clock, registry, requireWrite } = this.#parts;
    const [{ subject, topic }] = asked;
    const key = subject === null ? topic : `${topic} ${subject}`;
    const nowMs = clock.monotonicMs();
    if (nowMs < (this.#writable.get(key) ?? 0)) return super.writerFor(...asked);
    return requireWrite(this.#user, topic, "").then(async () => {
      const writer = await super.writerFor(...asked);
      // If the proxy has asked with its own login, it has to keep the subjects of other topics from the user itself.
      if (subject !== null && registry.hasLogin && !registry.knowsUsers) await requireWrite(this.#user, topic, subject);
      this.#writable.set(key, nowMs + answerMsMax);
      return writer;
    });
  }
}

export class UserSchemas {
  readonly #parts: UserSchemasParts;
  readonly #withoutLogin: SchemaStore;
  readonly #stores = new WeakMap<User, CheckedStore>();

  constructor(parts: UserSchemasParts) {
    this.#parts = parts;
    this.#withoutLogin = new SchemaStore(...parts.argumentsFor(parts.registry.own));
  }

  of(user: User): SchemaStore {
    if (user.name === null) return this.#withoutLogin;
    const known = this.#stores.get(user);
    if (known !== undefined && this.#parts.clock.monotonicMs() < known.endMs) return known;
    const store = new CheckedStore(user, this.#parts);
    this.#stores.set(user, store);
    return store;
  }
}
