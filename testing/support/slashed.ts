// Lets tests expect one spelling of a path on every system.
import { sep } from "node:path";

/** Replaces Windows' backslashes, also for a properties file, where they begin escapes. Elsewhere it changes nothing. */
export const slashed = (text: string): string => text.replaceAll(sep, "/");
