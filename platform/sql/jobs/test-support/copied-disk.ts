// What the next process would find after a kill at this moment.
import { MemoryDisk } from "@blumfeld/host/disk";

export function copyOf(disk: MemoryDisk, folder = "jobs", copy = new MemoryDisk()): MemoryDisk {
  copy.makeDirectory(folder);
  for (const { isDirectory, name } of disk.listDirectory(folder)) {
    const path = `${folder}/${name}`;
    if (isDirectory) copyOf(disk, path, copy);
    else copy.writeFileAtomic(path, disk.readFile(path));
  }
  return copy;
}
