// The work that talks to the brokers, from the command line.
import type { Works } from "../work.ts";

export const commandWorks: Works = { counted: [], timed: [] };
