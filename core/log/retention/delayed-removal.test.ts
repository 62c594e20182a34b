import { MemoryDisk } from "@blumfeld/host/disk";
import { quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { DelayedRemoval } from "./delayed-removal.ts";

// The log must close its own descriptor of the file before the file is removed. In the opposite order, closing this last descriptor would make the file system
// free the segment's blocks, which would block the event loop: 30 ms for 64 MB.
test("lets go of a file before its name is taken away, and only when it is due", async () => {
  const disk = new MemoryDisk();
  disk.open("/segment.deleted", "append").close();
  const removal = new DelayedRemoval(disk, quietLogger);
  const wasThere: boolean[] = [];
  removal.add("/segment.deleted", 1000, () => wasThere.push(disk.status("/segment.deleted") !== null));
  await removal.run(999, 10);
  expect(wasThere).toEqual([]);
  await removal.run(1000, 10);
  expect(wasThere).toEqual([true]);
  expect(disk.status("/segment.deleted")).toBeNull();
});

test("finds a file whose folder is renamed while it is being removed", async () => {
  const disk = new MemoryDisk();
  disk.makeDirectory("/a");
  disk.open("/a/file.deleted", "append").close();
  const removal = new DelayedRemoval(disk, quietLogger);
  removal.add("/a/file.deleted", 0, () => {
    if (disk.status("/a") === null) return;
    disk.rename("/a", "/b");
    removal.moveFolder("/a", "/b");
  });
  await removal.run(0);
  expect(disk.listDirectory("/b")).toEqual([]);
  expect(removal.count).toBe(0);
});
