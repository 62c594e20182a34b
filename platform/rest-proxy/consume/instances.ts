// The consumer instances that clients have created on this proxy. If several REST proxies run, the others do not know them. An instance is closed when nobody
// has used it for a while, or when its user is deleted or may no longer read its topics. Each user has names of their own.
import { housekeepingMs, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { HttpError, type ServiceContext, type User } from "@blumfeld/service";
import { refusal, restCodes } from "../base/errors.ts";
import { type ConsumerInstance, type InstanceParts, notFound } from "./consumer-instance.ts";

/** The longest time between two searches for consumer instances that nobody uses any more. */
const lookMsMax = 10_000;

export interface InstancesParts {
  readonly timers: Timers;
  readonly rights: ServiceContext["rights"];
  readonly idleMsMax: number;
  /** Whether logins are tokens. An instance then outlives an expired one, since its next request may bring a new one. */
  readonly areLoginsRenewed: boolean;
}

export class Instances {
  readonly #instances = new Map<string, ConsumerInstance>();
  readonly #unwatch = new Map<ConsumerInstance, () => void>();
  readonly #parts: InstancesParts;
  #timer: TimerHandle | null = null;

  constructor(parts: InstancesParts) {
    this.#parts = parts;
  }

  get count(): number {
    return this.#instances.size;
  }

  /** Adds an instance. Throws an HttpError 409 if the user has an instance of this name in the group already. */
  add(instance: ConsumerInstance): void {
    const key = keyOf(instance.parts);
    if (this.#instances.has(key))
      throw refusal(
        restCodes.instanceExists,
        "Consumer with specified consumer ID already exists in the specified consumer group.",
      );
    this.#instances.set(key, instance);
    this.#unwatch.set(instance, this.#watch(instance));
    this.#arm();
  }

  /** Finds an instance. Throws an HttpError 404 if there is no such instance, or if it belongs to another user. */
  find(group: string, name: string, user: User): ConsumerInstance {
    const found = this.#instances.get(keyOf({ group, name, user }));
    if (found === undefined) throw notFound();
    found.user = user;
    found.usedMs = found.parts.clock.monotonicMs();
    return found;
  }

  async remove(instance: ConsumerInstance): Promise<void> {
    this.#unwatch.get(instance)?.();
    if (this.#unwatch.delete(instance)) this.#instances.delete(keyOf(instance.parts));
    await instance.close();
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    await Promise.all([...this.#instances.values()].map((instance) => this.remove(instance)));
  }

  #watch(instance: ConsumerInstance): () => void {
    const { areLoginsRenewed, rights } = this.#parts;
    const { group, logger, name, user } = instance.parts;
    const latest: User = {
      ...user,
      admin: () =>
        instance.user.admin().catch((error: unknown) => {
          const isExpired = areLoginsRenewed && error instanceof HttpError && error.status === 401;
          throw isExpired ? new Error("the token of the last request has expired", { cause: error }) : error;
        }),
    };
    const end = ({ message }: HttpError): void => {
      logger.info({ group, instance: name, user: user.name }, `a consumer is closed: ${message}`);
      this.remove(instance).catch((err: unknown) => logger.warn({ err }, "a consumer did not close"));
    };
    return rights.watch(latest, end, () => rights.requireTopics(latest, "read", instance.assignedTopics()));
  }

  #arm(): void {
    const { idleMsMax, timers } = this.#parts;
    this.#timer ??= timers.after(Math.min(housekeepingMs(timers, lookMsMax), idleMsMax), () => {
      this.#timer = null;
      for (const instance of this.#instances.values()) {
        const idleMs = instance.parts.clock.monotonicMs() - instance.usedMs;
        if (instance.isBusy || idleMs < idleMsMax) continue;
        this.remove(instance).catch((err: unknown) =>
          instance.parts.logger.warn({ err }, "an unused consumer did not close"),
        );
      }
      if (this.#instances.size > 0) this.#arm();
    });
  }
}

const keyOf = ({ group, name, user }: Pick<InstanceParts, "group" | "name" | "user">): string =>
  JSON.stringify([user.name, group, name]);
