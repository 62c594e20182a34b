// Fills a state store on disk, and reads and changes it, in a process of its own. Prints the values of `stateFigures` as JSON.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openDiskStore, type StateStore } from "@blumfeld/state";

const batchEntries = 1000;
const hotKeys = 1000;
/** After the restore, a tenth of the entries is read and changed, but at most this many. */
const operationsMax = 1_000_000;
const keyBytes = 14;
const valueBytes = 16;
/**
 * Chooses the order in which entries are written and read: step number `index` uses the entry `index * stride % count`. This order looks random and has each
 * entry exactly once.
 */
const stride = 7_919_999;

/** Makes the key of an entry, such as `user-000000042`. */
function writeKey(number: number, key: Buffer = Buffer.from("user-".padEnd(keyBytes, "0"))): Buffer {
  let rest = number;
  for (let at = keyBytes - 1; at >= 5; at--) {
    const tenth = Math.floor(rest / 10);
    key[at] = 48 + rest - tenth * 10;
    rest = tenth;
  }
  return key;
}

function cpuMicros(): number {
  const { system, user } = process.cpuUsage();
  return user + system;
}

function perCpuSecond(count: number, work: () => void): number {
  const before = cpuMicros();
  work();
  return (count * 1e6) / (cpuMicros() - before);
}

function restore(store: StateStore, count: number, isSorted: boolean): void {
  // The store copies keys and values, so each batch uses the same buffers.
  const changes = Array.from({ length: batchEntries }, () => ({ key: writeKey(0), value: Buffer.alloc(valueBytes) }));
  for (let start = 0; start < count; start += batchEntries) {
    for (const [at, { key, value }] of changes.entries()) {
      writeKey(isSorted ? start + at : ((start + at) * stride) % count, key);
      value.writeDoubleLE(start + at);
    }
    store.restore(changes, new Map([["changelog", start + batchEntries]]));
  }
  store.commit();
}

function changeHot(store: StateStore, count: number): void {
  for (let index = 0; index < count; index++) {
    const key = writeKey(index % hotKeys);
    const value = store.get(key)!;
    value[0]!++;
    store.put(key, value);
    if (index % batchEntries === 0) store.commit(new Map([["changelog", index]]));
  }
}

/** Changes entries at random, so that files are merged. Measures the CPU time of every ten writes, and returns the longest in microseconds. */
function changeRandom(store: StateStore, entryCount: number, count: number): number {
  const value = Buffer.alloc(valueBytes, 1);
  let longest = 0;
  let before = cpuMicros();
  for (let index = 0; index < count; index++) {
    store.put(writeKey((index * stride) % entryCount), value);
    if (index % batchEntries === 0) store.commit(new Map([["changelog", index]]));
    // Read the CPU time only after every tenth write, because reading it takes longer than a write.
    if (index % 10 !== 0) continue;
    const now = cpuMicros();
    longest = Math.max(longest, now - before);
    before = now;
  }
  return longest;
}

/**
 * Restores `entryCount` entries into the state store, then reads and changes some. `isSorted`: the entries come in the order of their keys, which takes less
 * time.
 */
async function measure(entryCount: number, isSorted: boolean): Promise<number[]> {
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-state-"));
  const few = Math.min(entryCount / 10, operationsMax);
  let store = openDiskStore(directory);
  try {
    const restored = perCpuSecond(entryCount, () => restore(store, entryCount, isSorted));
    let longest = 0;
    // Measure the writes before the reads. During the writes, the store also merges the files that the restore has made, and this makes reads faster.
    const random = perCpuSecond(few, () => {
      longest = changeRandom(store, entryCount, few);
    });
    const changed = perCpuSecond(few, () => changeHot(store, few));
    const read = perCpuSecond(few, () => {
      for (let index = 0; index < few; index++)
        if (store.get(writeKey((index * stride) % entryCount)) === null) throw new Error(`entry ${index} is lost`);
    });
    const ranged = perCpuSecond(few, () => {
      let left = few;
      for (const _ of store.range()) if (--left === 0) break;
    });
    const memory = process.memoryUsage().rss / 1e6;
    await store.close();
    const startedMs = performance.now();
    store = openDiskStore(directory);
    const openedMs = performance.now() - startedMs;
    if (store.get(writeKey(entryCount - 1)) === null) throw new Error("the last entry is lost");
    return [restored, read, changed, random, longest / 1000, ranged, openedMs, memory];
  } finally {
    await store.close();
    rmSync(directory, { recursive: true });
  }
}

const { entryCount, isSorted } = JSON.parse(process.argv[2]!) as { entryCount: number; isSorted: boolean };
process.stdout.write(`${JSON.stringify(await measure(entryCount, isSorted))}\n`);
