// The work that talks to a database.
import type { Works } from "../work.ts";

export const databaseWorks: Works = { counted: [], timed: [] };
