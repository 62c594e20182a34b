// How `npm run check -- compat` runs @platformatic/kafka. This client needs a newer Node.js than this project does. If
// the installed one is too old, the client runs with one from the npm registry.
import { chmodSync } from "node:fs";
import { dirname, join } from "node:path";
import { allCodecs, type CompatClient } from "../runner/client.ts";
import { npmProgram } from "../runner/npm.ts";

const nodeVersion = "26.15.1";

function isNewEnough(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  return major > 24 || (major === 24 && minor >= 6) || (major === 22 && minor >= 22);
}

export const client: CompatClient = {
  name: "platformatic-kafka",
  codecs: allCodecs,
  omits: [],
  timestamps: true,
  phases: ["check", "read"],
  deadlineMs: 120_000,
  async prepare() {
    const own = isNewEnough();
    const nodePackage = `node-linux-${process.arch}`;
    const dir = await npmProgram("platformatic-kafka", {
      "@platformatic/kafka": "2.20.0",
      ...(own ? {} : { [nodePackage]: nodeVersion }),
    });
    const node = own ? process.execPath : join(dir, "node_modules", nodePackage, "bin", "node");
    if (!own) chmodSync(node, 0o755);
    return { command: node, args: [join(dir, "main.mjs")] };
  },
  member: (program) => ({ ...program, args: [join(dirname(program.args[0]!), "member.mjs")] }),
};
