import { expect, test } from "vitest";
import { mountPointsIn } from "./core-directories.ts";

test("the table of mounts names bind mounts of one device, also with spaces", () => {
  const table = [
    "810 801 254:0 /volumes/a/_data /var/lib/blumfeld rw,relatime - ext4 /dev/vda rw",
    "811 810 254:0 /volumes/b/_data /var/lib/blumfeld/my\\040data rw,relatime - ext4 /dev/vda rw",
    "",
  ];
  expect(mountPointsIn(table.join("\n"))).toEqual(["/var/lib/blumfeld", "/var/lib/blumfeld/my data"]);
});
