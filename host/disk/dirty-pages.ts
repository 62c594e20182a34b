// Tells whether Linux is about to make writers sleep because the page cache has too many dirty pages.
import { readFileSync } from "node:fs";

/** Writers count as throttled from this share of the level where throttling begins, because the answer is cached. */
const warningShare = 0.9;

/** `vmstat` is the content of /proc/vmstat. False if it lacks a counter. */
export function isNearThrottling(vmstat: string): boolean {
  const count = (name: string): number => {
    const at = vmstat.indexOf(`\n${name} `);
    return at < 0 ? Number.NaN : Number.parseInt(vmstat.slice(at + name.length + 2), 10);
  };
  // Linux begins to throttle halfway between the threshold of background writeback and the dirty limit.
  const throttledFrom = (count("nr_dirty_background_threshold") + count("nr_dirty_threshold")) / 2;
  return count("nr_dirty") + count("nr_writeback") > warningShare * throttledFrom;
}

let hasVmstat = process.platform === "linux";

export function isPageCacheCongested(): boolean {
  if (!hasVmstat) return false;
  try {
    return isNearThrottling(readFileSync("/proc/vmstat", "latin1"));
  } catch {
    // Some sandboxes hide the file.
    hasVmstat = false;
    return false;
  }
}
