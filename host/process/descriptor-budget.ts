// Divides the process's limit of file descriptors between files and sockets. Sockets come first, because a file can be
// closed and opened again without anybody noticing.
import { openFileCountMax } from "./open-files.ts";

/** Files and sockets together aim at this share of the limit. The rest is for what is not counted, such as pipes. */
const countedShare = 0.75;
/** Files keep this many descriptors however many sockets there are, unless that is more than half of the limit. */
const fileCountMin = 512;
/** Each open file takes about a kilobyte in the kernel, so even a huge limit is not used up. */
const fileCountCap = 65_536;
/** The limit that is assumed where the system does not report one. */
const limitAssumed = 1024;

export class DescriptorBudget {
  /** Called when `fileCountMax` may have become smaller. */
  onShrunk: () => void = () => {};
  private readonly readLimit: () => number | null;
  private limit: number | undefined;
  private socketCount = 0;

  constructor(readLimit: () => number | null) {
    this.readLimit = readLimit;
  }

  /** How many files may be open at present. */
  get fileCountMax(): number {
    this.limit ??= this.readLimit() ?? limitAssumed;
    const left = Math.floor(this.limit * countedShare) - this.socketCount;
    return Math.min(fileCountCap, Math.max(left, Math.min(fileCountMin, Math.floor(this.limit / 2))));
  }

  socketOpened(): void {
    this.socketCount++;
    this.onShrunk();
  }

  socketClosed(): void {
    this.socketCount--;
  }
}

export const processBudget = new DescriptorBudget(openFileCountMax);
