// Downloads small data files and delete files before their turn. Reading one takes several requests that follow each
// other, and a table that is committed often has thousands.
import { mebibyte, readAhead } from "@blumfeld/core/base";
import type { FileSource } from "../format/index.ts";
import type { ContentFile } from "./manifest.ts";

/** Of a larger file, a reader may need only a few columns. */
const smallBytesMax = mebibyte;

/** About how much memory `sourceFor` takes. */
export const preloadedBytesOf = ({ file_size_in_bytes: size }: ContentFile): number => Math.min(size, smallBytesMax);

/** Returns a source for this one file, which reads it from memory if it is small. */
export async function sourceFor(store: FileSource, file: ContentFile): Promise<FileSource> {
  const { file_path: path, file_size_in_bytes: size } = file;
  if (size > smallBytesMax) return store;
  const bytes = await store.read(path, { start: 0, end: size });
  return { read: async (_, range) => bytes.subarray(range?.start, range?.end) };
}

/** Yields the files in their order, each with the source from which to read it. */
export function filesAhead<File extends ContentFile>(store: FileSource, files: Iterable<File>) {
  return readAhead(files, async (file) => ({ file, source: await sourceFor(store, file) }), {
    bytesOf: preloadedBytesOf,
  });
}
