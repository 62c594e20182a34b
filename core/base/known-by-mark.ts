// Lets `instanceof` recognize objects that another copy of this package has made. A plug-in may bring its own copy, and the worker has one too. Without this,
// the worker would not know the plug-in's errors and decimals, and the plug-in would not know the worker's.

/**
 * Marks a class, so that `instanceof` recognizes its objects by the mark and not by the class. Call this once, in a static block of the class. `name` must stay
 * the same in all versions of the package.
 */
export function knownByMark(type: { readonly prototype: object }, name: string): void {
  const mark = Symbol.for(`@blumfeld/connect ${name}`);
  Object.defineProperty(type.prototype, mark, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Here `this` is a subclass, which has inherited this function. Objects of the parent class have the property `mark` too, so it does not show whether
      // `value` belongs to the subclass. JavaScript's usual `instanceof` decides instead.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this as () => void, value);
      return typeof value === "object" && value !== null && mark in value;
    },
  });
}
