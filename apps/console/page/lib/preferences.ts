// What this browser remembers for its user: colours, time zone, density, starred topics, pages opened lately. If the browser's storage is forbidden or full,
// this is forgotten when the page is closed.
import { formatAddress, parseAddress } from "./address.ts";
import { createStore, type Store } from "./store.ts";

/** Topics and pages are remembered for each cluster of a console that has several. */
const ofCluster = /\/clusters\/([^/]+)\/$/.exec(globalThis.location?.pathname ?? "")?.[1]?.concat(".") ?? "";

function remembered<T extends string>(name: string, initial: T): Store<T> {
  const key = `blumfeld.${name}`;
  const store = createStore<T>((read(key) as T | null) ?? initial);
  return {
    get: store.get,
    subscribe: store.subscribe,
    set(value) {
      store.set(value);
      write(key, value);
    },
  };
}

function read(key: string): string | null {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

function write(key: string, value: string): void {
  try {
    localStorage.setItem(key, value);
  } catch {
    // The browser refuses to store the value in a private window, or if its storage is full. The value then stays in memory.
  }
}

export const theme = remembered<"system" | "light" | "dark">("theme", "system");
/** The time zone of the whole page: `local`, `UTC` or a name such as `Europe/Vienna`. */
export const timeZone = remembered<string>("zone", "local");
export const density = remembered<"normal" | "dense">("density", "normal");
/** Whether single letters work as keyboard shortcuts. `off` is for users who work with speech or a switch (WCAG 2.1.4). */
export const letterKeys = remembered<"on" | "off">("letters", "on");
/** Whether somebody has watched the new records of a topic in this browser. The overview of an empty cluster lists this as one of the first steps to take. */
export const hasFollowed = remembered<"no" | "yes">("followed", "no");
const starredText = remembered<string>(`${ofCluster}starred`, "");

export function starredTopics(): ReadonlySet<string> {
  return new Set(starredText.get().split(",").filter(Boolean));
}

export function toggleStar(topic: string): void {
  const names = new Set(starredTopics());
  if (!names.delete(topic)) names.add(topic);
  starredText.set([...names].join(","));
}

export const starred = starredText;

/** The pages that were opened last, the newest first, as lines of the form `title\taddress`. */
const recentText = remembered<string>(`${ofCluster}recent`, "");

export function recentPages(): { title: string; hash: string }[] {
  return recentText
    .get()
    .split("\n")
    .filter(Boolean)
    .map((line) => {
      const [title = "", hash = ""] = line.split("\t");
      return { title, hash };
    });
}

/** The parameters that say which thing a page shows. All others, such as filters, may have private text. */
const namingParameters = ["id", "name", "subject", "topics"];

function withoutFilters(hash: string): string {
  const { path, query } = parseAddress(hash);
  const names = path[0] === "topics" ? [] : namingParameters;
  return formatAddress(path, Object.fromEntries(names.map((name) => [name, query[name]])));
}

function keepPages(pages: readonly { title: string; hash: string }[]): void {
  const lines = pages.map(({ title, hash }) => `${title.replace(/[\t\n]/g, " ")}\t${withoutFilters(hash)}`);
  const text = [...new Set(lines)].slice(0, 8).join("\n");
  if (text !== recentText.get()) recentText.set(text);
}

export function rememberPage(title: string, hash: string): void {
  keepPages([{ title, hash }, ...recentPages()]);
}

// Older versions of the page have stored filters.
keepPages(recentPages());
