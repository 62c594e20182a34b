// The old bytes of repaired files stay in the metadata folder as NAME.TIME.damaged, which Apache Kafka ignores.
import { type Clock, type Disk, expiryNowMs, mebibyte } from "../../base/index.ts";
import { createFileAsync } from "../../log/index.ts";

/** How long old bytes stay, if the node is whole again. */
const keptMs = 7 * 24 * 60 * 60 * 1000;
const keptName = /^(.+)\.(\d+)\.damaged$/;

interface Ports {
  readonly disk: Disk;
  readonly clock: Clock;
}

function keptPath({ clock, disk }: Ports, path: string): string {
  let timeMs = Math.floor(clock.wallMs());
  while (disk.status(`${path}.${timeMs}.damaged`) !== null) timeMs++;
  return `${path}.${timeMs}.damaged`;
}

export function readWhole(disk: Disk, path: string): Buffer {
  return disk.readFile(path, Number.MAX_SAFE_INTEGER);
}

export function moveAside(ports: Ports, path: string): void {
  ports.disk.rename(path, keptPath(ports, path));
}

export function keepCopy(ports: Ports, path: string): void {
  ports.disk.writeFileAtomic(keptPath(ports, path), readWhole(ports.disk, path));
}

export async function keepCopyAsync(ports: Ports, path: string): Promise<void> {
  const source = await ports.disk.openAsync(path, "read");
  try {
    const copy = await createFileAsync(ports.disk, keptPath(ports, path));
    try {
      const piece = Buffer.allocUnsafeSlow(mebibyte);
      for (let position = 0, end = source.sizeBytes(); position < end; position += piece.length)
        await copy.writeAsync([piece.subarray(0, await source.readAsync(piece, position))], position);
      await copy.syncAsync();
    } finally {
      await copy.closeAsync();
    }
  } finally {
    await source.closeAsync();
  }
}

export function keptFiles(disk: Disk, folder: string): { path: string; original: string; timeMs: number }[] {
  return disk.listDirectory(folder).flatMap(({ name }) => {
    const match = keptName.exec(name);
    return match === null ? [] : [{ path: `${folder}/${name}`, original: match[1]!, timeMs: Number(match[2]) }];
  });
}

export async function removeExpired({ clock, disk }: Ports, folder: string): Promise<void> {
  for (const { path, timeMs } of keptFiles(disk, folder))
    if (expiryNowMs(clock) - timeMs > keptMs) await disk.removeAsync(path);
}
