// How `npm run check -- compat` runs kcat, from Debian's package of that name, through a program of this project.
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { compatDir } from "../runner/cache.ts";
import { allCodecs, type CompatClient } from "../runner/client.ts";
import { requireProgram } from "../runner/debian.ts";

const here = dirname(fileURLToPath(import.meta.url));

/** Compares `blum kcat` with kcat: both get the same arguments and the same input. */
export const formsClient: CompatClient = {
  name: "kcat-forms",
  folder: "kcat",
  codecs: [],
  omits: [],
  timestamps: false,
  phases: ["check"],
  deadlineMs: 240_000,
  async prepare() {
    await requireProgram("kcat", ["-V"], "kcat");
    const env = { ...process.env, BLUM: join(compatDir, "..", "..", "..", "bin", "blum") };
    return { command: process.execPath, args: [join(here, "forms.mjs")], env };
  },
};

export const client: CompatClient = {
  name: "kcat",
  codecs: allCodecs,
  // kcat gets keys and headers as arguments on its command line, which can only be text. It also cannot tell an empty key or value from null.
  omits: ["binaryKey", "binaryHeader", "emptyKey", "nullHeader"],
  partitions: 1,
  timestamps: false,
  phases: ["check", "read"],
  deadlineMs: 120_000,
  async prepare() {
    await requireProgram("kcat", ["-V"], "kcat");
    return { command: process.execPath, args: [join(here, "main.mjs")] };
  },
};
