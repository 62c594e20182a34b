// A worker notices when its handler reads an offset. The client's own errors and traces read it silently.

export const loggedOffsetKey = Symbol.for("blumfeld.loggedOffset");

export function loggedOffset(message: { readonly offset: number; readonly [loggedOffsetKey]?: number }): number {
  return message[loggedOffsetKey] ?? message.offset;
}
