import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test, vi } from "vitest";
import { FolderStore } from "./folder-store.ts";
import { rememberingStore } from "./remembering-store.ts";

test("a file is read again only for more of it, if it was missing, or if the memory is used up", async () => {
  const inner = new FolderStore(new MemoryDisk(), "/backup");
  const store = rememberingStore(inner, 8);
  const read = vi.spyOn(inner, "read");
  const textsOf = async (name: string, ...limits: (number | undefined)[]): Promise<string> => {
    const texts: string[] = [];
    read.mockClear();
    for (const limit of limits) {
      const bytes = await store.read(name, limit);
      texts.push(String(bytes));
      bytes?.fill(0);
    }
    return `${texts} in ${read.mock.calls.length}`;
  };
  expect(await textsOf("1/a", 9)).toBe("null in 1");
  for (const name of ["1/a", "1/b", "1/c"]) await store.create(name, [Buffer.from("abcd")]);
  expect(await textsOf("1/a", 9, undefined, 2)).toBe("abcd,abcd,ab in 1");
  expect(await textsOf("1/b", 2, 2, undefined, 9)).toBe("ab,ab,abcd,abcd in 2");
  expect(await textsOf("1/c", 9, 9)).toBe("abcd,abcd in 2");
});
