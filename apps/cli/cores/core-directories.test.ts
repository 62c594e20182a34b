import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { expect, test } from "vitest";
import { mountPointsIn, refuseMountPoints } from "./core-directories.ts";

test("the table of mounts names bind mounts of one device, also with spaces", () => {
  const table = [
    "810 801 254:0 /volumes/a/_data /var/lib/blumfeld rw,relatime - ext4 /dev/vda rw",
    "811 810 254:0 /volumes/b/_data /var/lib/blumfeld/my\\040data rw,relatime - ext4 /dev/vda rw",
    "",
  ];
  expect(mountPointsIn(table.join("\n"))).toEqual(["/var/lib/blumfeld", "/var/lib/blumfeld/my data"]);
});

test("only a data directory that is a mount point is refused, and only with several cores", () => {
  const check = (path: string, count: number) => () =>
    refuseMountPoints(
      { shape: { logDirectories: [path], metadataLogDirectory: path } } as unknown as BrokerSettings,
      count,
    );
  for (const path of [import.meta.dirname, `${import.meta.dirname}/missing`]) expect(check(path, 2)).not.toThrow();
  expect(check("/dev", 1)).not.toThrow();
  if (process.platform !== "win32") expect(check("/dev", 2)).toThrow("/dev-core-1 would not be on its volume");
});
