// The work that talks to a bucket.
import type { Works } from "../work.ts";

export const bucketWorks: Works = { counted: [], timed: [] };
