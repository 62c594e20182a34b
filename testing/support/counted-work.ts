// Counts the work that code does, for tests of its complexity. Unlike elapsed time, a count is the same on every
// machine.

/**
 * Runs `work`, which must be synchronous, and returns the sum of `cost` over all calls of a built-in method meanwhile.
 */
export function costOfCalls<Owner, Name extends keyof Owner>(
  prototype: Owner,
  name: Name,
  work: () => void,
  cost: (self: Owner, args: readonly unknown[], result: unknown) => number = () => 1,
): number {
  const original = prototype[name];
  let total = 0;
  prototype[name] = function (this: Owner, ...args: unknown[]): unknown {
    const result = (original as (...args: unknown[]) => unknown).apply(this, args);
    total += cost(this, args, result);
    return result;
  } as Owner[Name];
  try {
    work();
  } finally {
    prototype[name] = original;
  }
  return total;
}

/** Counts how often the properties of some objects are read. */
export class ReadCounter {
  count = 0;

  watch<Value extends object>(value: Value): Value {
    return new Proxy(value, {
      get: (target, name) => {
        this.count++;
        return Reflect.get(target, name);
      },
    });
  }
}
