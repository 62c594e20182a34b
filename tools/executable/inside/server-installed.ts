// Takes the place of core/base/installed.ts in the broker's compiled bundle. Its `require` is that of ./installed.ts, so
// that the process loads each addon once.

export const ownFile = (): string => __filename;

export const requireInstalled = (name: string): unknown => require(name);
