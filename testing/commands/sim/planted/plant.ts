// Plants a bug: replaces one method or getter of a class while the simulator runs, and restores it afterwards. The product's code has no hooks for this.

export interface PlantedBug {
  readonly name: string;
  /** What the code does wrong while this bug is in it. */
  readonly what: string;
  /** Whether no known seed finds the bug. A run of a whole suite still tries it, but CI's parts leave it out. */
  readonly isNotFoundYet?: boolean;
  /** Plants the bug and returns the function that removes it. */
  readonly plant: () => () => void;
}

type Method = (this: Record<string, unknown>, ...args: readonly unknown[]) => unknown;

/** Replaces a method of a class and returns the function that restores it. `make` gets the original method and returns the one that replaces it. */
export function replaceMethod(
  owner: { readonly prototype: object },
  name: string,
  make: (original: Method) => Method,
): () => void {
  const { prototype } = owner;
  const before = Object.getOwnPropertyDescriptor(prototype, name);
  if (before === undefined) throw new Error(`there is no method ${name} to plant a fault in`);
  const original = before.value as Method;
  Object.defineProperty(prototype, name, { ...before, value: make(original) });
  return () => void Object.defineProperty(prototype, name, before);
}

export function replaceGetter(
  owner: { readonly prototype: object },
  name: string,
  make: (original: Method) => Method,
): () => void {
  const { prototype } = owner;
  const before = Object.getOwnPropertyDescriptor(prototype, name);
  if (before?.get === undefined) throw new Error(`there is no property ${name} to plant a fault in`);
  Object.defineProperty(prototype, name, { ...before, get: make(before.get as Method) });
  return () => void Object.defineProperty(prototype, name, before);
}
