// The one way to Node's private handles: see docs/decisions/0033-v8-flags-and-private-handles.md.
import type { Server, Socket } from "node:net";
import { isNodeItself } from "../system/runtime.ts";

/** Null if the owner is closed, or if the runtime is not Node.js. Any version may lack any of the handle's members. */
export function privateHandleOf<Handle>(owner: Server | Socket): Partial<Handle> | null {
  return isNodeItself() ? ((owner as { _handle?: Partial<Handle> | null })._handle ?? null) : null;
}
