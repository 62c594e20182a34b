// The environment of Blumfeld's programs in `npm run check -- compat gssapi`: the Kerberos configuration, and the npm module through which Node.js calls the
// machine's Kerberos library.
import { join } from "node:path";
import { npmProgram } from "../runner/npm.ts";
import type { Kdc } from "./kdc.ts";

export async function programEnv(kdc: Kdc): Promise<Readonly<Record<string, string>>> {
  const native = await npmProgram("gssapi", { koffi: "3.5.1" });
  return { ...kdc.env, NODE_PATH: join(native, "node_modules") };
}
