// The consumer instances that clients have created on this proxy. If several REST proxies run, the others do not know them. An instance is closed when nobody
// has used it for a while.
import type { TimerHandle, Timers } from "@blumfeld/core/base";
import type { User } from "@blumfeld/service";
import { refusal, restCodes } from "../base/errors.ts";
import { type ConsumerInstance, notFound } from "./consumer-instance.ts";

/** The longest time between two searches for consumer instances that nobody uses any more. */
const lookMsMax = 10_000;

export class Instances {
  readonly #instances = new Map<string, ConsumerInstance>();
  readonly #timers: Timers;
  readonly #idleMsMax: number;
  #timer: TimerHandle | null = null;

  constructor(timers: Timers, idleMsMax: number) {
    this.#timers = timers;
    this.#idleMsMax = idleMsMax;
  }

  get count(): number {
    return this.#instances.size;
  }

  /** Adds an instance. Throws an HttpError 409 if the group has an instance of this name already. */
  add(instance: ConsumerInstance): void {
    const { group, name } = instance.parts;
    const key = keyOf(group, name);
    if (this.#instances.has(key))
      throw refusal(
        restCodes.instanceExists,
        "Consumer with specified consumer ID already exists in the specified consumer group.",
      );
    this.#instances.set(key, instance);
    this.#arm();
  }

  /** Finds an instance. Throws an HttpError 404 if there is no such instance, or if it belongs to another user. */
  find(group: string, name: string, user: User): ConsumerInstance {
    const found = this.#instances.get(keyOf(group, name));
    if (found === undefined || found.parts.user.name !== user.name) throw notFound();
    found.user = user;
    found.usedMs = found.parts.clock.monotonicMs();
    return found;
  }

  async remove(instance: ConsumerInstance): Promise<void> {
    this.#instances.delete(keyOf(instance.parts.group, instance.parts.name));
    await instance.close();
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    await Promise.all([...this.#instances.values()].map((instance) => this.remove(instance)));
  }

  #arm(): void {
    this.#timer ??= this.#timers.after(Math.min(lookMsMax, this.#idleMsMax), () => {
      this.#timer = null;
      for (const instance of this.#instances.values()) {
        const idleMs = instance.parts.clock.monotonicMs() - instance.usedMs;
        if (instance.isBusy || idleMs < this.#idleMsMax) continue;
        this.remove(instance).catch((err: unknown) =>
          instance.parts.logger.warn({ err }, "an unused consumer did not close"),
        );
      }
      if (this.#instances.size > 0) this.#arm();
    });
  }
}

const keyOf = (group: string, name: string): string => JSON.stringify([group, name]);
