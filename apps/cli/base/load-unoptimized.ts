// Loads a command's modules while V8 optimizes nothing. With many modules, V8 would otherwise optimize Node.js's functions for their paths, which takes more
// CPU time than it saves.
import { setFlagsFromString } from "node:v8";

export async function loadUnoptimized<Loaded>(load: () => Promise<Loaded>): Promise<Loaded> {
  setFlagsFromString("--no-opt");
  try {
    return await load();
  } finally {
    setFlagsFromString("--opt");
  }
}
