// What a log asks before it writes: whether its directory has room for this writer. `space/directory-space.ts` decides.

/** Who writes, in the order in which a filling disk stops them. The metadata log does not ask, and is never stopped. */
export type Writer = "producer" | "replica" | "cleaner" | "coordinator";

export interface LogSpace {
  /** True while the directory is down to its reserve. It then takes no records of producers. */
  readonly isRefusingProducers: boolean;
  /** How many bytes should be freed to keep a distance from the reserve; 0 if there is enough room. */
  readonly missingBytes: number;
  /** Whether the writer may add these bytes. If so, they count as used. */
  admits(writer: Writer, bytes: number): boolean;
  /** Says why writes are refused, and what to do. */
  describeShortage(): string;
  /** Asks the disk for its free space again. */
  measure(): void;
  /** The figures for operators; null if the disk has no limit or no reserve. */
  outlook(): SpaceOutlook | null;
}

export interface SpaceOutlook {
  readonly reserveBytes: number;
  /** What producers may still write. */
  readonly usableBytes: number;
  /** When producers will be refused if the disk continues to fill as it has lately; null if it is not filling. */
  readonly fullInMs: number | null;
}

export const unlimitedSpace: LogSpace = {
  isRefusingProducers: false,
  missingBytes: 0,
  admits: () => true,
  describeShortage: () => "",
  measure() {},
  outlook: () => null,
};
