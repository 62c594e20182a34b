// Reads past the page cache, with zeros in place of the sectors that the device refuses. Checksums then make holes of them.
import { DiskError } from "../../base/index.ts";
import type { ByteSpan } from "../segment/holes.ts";
import type { PieceRead } from "../segment/segment-reader.ts";

const sectorBytes = 4096;
/** With more bad sectors in one file, the device counts as failing. Each may take it seconds. */
const badSectorCountMax = 64;

export const readUncached = ({ file, position, target }: PieceRead): Promise<number> =>
  file.readUncached?.(target, position) ?? file.readAsync(target, position);

/** Is used for one file. */
export class SectorReader {
  private readonly badPositions = new Set<number>();

  async read(piece: PieceRead): Promise<number> {
    return (await attempt(piece)) ?? this.readSectors(piece);
  }

  hasBadSector({ endPosition, position }: ByteSpan): boolean {
    return [...this.badPositions].some((bad) => bad < endPosition && bad + sectorBytes > position);
  }

  private async readSectors({ file, position, target }: PieceRead): Promise<number> {
    const { badPositions } = this;
    for (let start = position - (position % sectorBytes); start < position + target.length; start += sectorBytes) {
      const at = Math.max(start - position, 0);
      const part = { file, position: position + at, target: target.subarray(at, start + sectorBytes - position) };
      // A passing error must not make sound records unreadable, so each sector gets a second attempt.
      const count = badPositions.has(start) ? null : ((await attempt(part)) ?? (await attempt(part)));
      if (count === null) {
        part.target.fill(0);
        if (badPositions.add(start).size > badSectorCountMax) throw new DiskError("EIO", file.path, "read");
      } else if (count < part.target.length) return at + count;
    }
    return target.length;
  }
}

async function attempt(piece: PieceRead): Promise<number | null> {
  try {
    return await readUncached(piece);
  } catch (error) {
    if (error instanceof DiskError && error.code === "EIO") return null;
    throw error;
  }
}
