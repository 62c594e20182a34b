// How `npm run check -- compat` runs librdkafka, as part of the Python package confluent-kafka, in a virtual environment of its own.

import { join } from "node:path";
import { compatDir } from "../runner/cache.ts";
import { allCodecs, type CompatClient } from "../runner/client.ts";
import { pythonFor } from "../runner/python.ts";

const folder = join(compatDir, "librdkafka");

export const client: CompatClient = {
  name: "librdkafka",
  codecs: allCodecs,
  omits: [],
  timestamps: true,
  phases: ["check", "read"],
  deadlineMs: 120_000,
  async prepare() {
    const python = await pythonFor("librdkafka-venv", join(folder, "requirements.txt"));
    const env = { PYTHONDONTWRITEBYTECODE: "1" };
    return { command: python, args: [join(folder, "main.py")], env };
  },
  member: (program) => ({ ...program, args: [join(folder, "member.py")] }),
};
