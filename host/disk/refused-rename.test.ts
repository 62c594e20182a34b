import { describe, expect, test } from "vitest";
import { Descriptors } from "./descriptors.ts";
import { OpenFile } from "./open-file.ts";
import { removePatiently, removePatientlyAsync, renamePatiently, renamePatientlyAsync } from "./refused-rename.ts";

const { dirname: folder, filename: file } = import.meta;

describe.each(["now", "on the thread pool"])("a rename %s", (mode) => {
  async function rename(
    from: string,
    to: string,
    codes: string[],
    descriptors = new Descriptors(() => 10),
  ): Promise<void> {
    const run = (): void => {
      const code = codes.shift();
      if (code !== undefined) throw Object.assign(new Error(code), { code });
    };
    if (mode === "now") renamePatiently({ from, to, descriptors }, run);
    else await renamePatientlyAsync({ from, to, descriptors }, async () => run());
  }

  test("is repeated four times for a file, once for a folder, and not after another error", async () => {
    await expect(rename(file, "b", ["EPERM", "EPERM", "EACCES", "EPERM", "EBUSY"])).rejects.toThrow("EBUSY");
    await expect(rename(folder, "b", ["EPERM", "EBUSY"])).rejects.toThrow("EBUSY");
    await expect(rename(file, "b", ["EIO"])).rejects.toThrow("EIO");
  });

  test("closes the idle files that are in its way", async () => {
    const descriptors = new Descriptors(() => 10);
    const paths = ["a/busy", "a", "a/inner", "b", "another"];
    const files = paths.map((path) => Object.assign(OpenFile.open(file, 0, descriptors), { path }));
    files[0]!.begin();
    await rename("a", "b", ["EPERM"], descriptors);
    expect(files.filter(({ descriptor }) => descriptor >= 0).map(({ path }) => path)).toEqual(["a/busy", "another"]);
    files[0]!.end();
    for (const opened of files) opened.close();
  });
});

test.each([removePatiently, removePatientlyAsync])("only Windows repeats a refused removal (%#)", async (remove) => {
  const closed: string[] = [];
  const descriptors = {
    closeIdle: (isMeant: (path: string) => boolean) => void closed.push(...["a/b", "ab"].filter(isMeant)),
  };
  const failing = async (platform: string, ...codes: string[]) =>
    remove({ path: "a", platform, descriptors }, () => {
      const code = codes.shift();
      throw Object.assign(new Error(code), { code });
    });
  await expect(failing("linux", "EPERM", "EIO")).rejects.toThrow("EPERM");
  await expect(failing("win32", "EBUSY", "ENOTEMPTY", "EIO")).rejects.toThrow("EIO");
  expect(closed).toEqual(["a/b", "a/b"]);
});
