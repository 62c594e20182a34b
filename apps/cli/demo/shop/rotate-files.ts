// Keeps the demo's files small, in the two ways in which logs are rotated.

import { statSync, truncateSync } from "node:fs";
import { renameFile } from "@blumfeld/host/disk";
import { archiveFile, paymentsFile, revenueFile } from "./service-parts.ts";

export function rotateFiles(folder: string, bytesMax: number): void {
  const isFull = (file: string): boolean => (statSync(file, { throwIfNoEntry: false })?.size ?? 0) >= bytesMax;
  // The source reads a renamed file to its end, so no payment is lost.
  const payments = paymentsFile(folder);
  if (isFull(payments)) renameFile(payments, `${payments}.1`);
  // The sinks keep their files open, and nothing reads them.
  for (const file of [archiveFile(folder), revenueFile(folder)]) if (isFull(file)) truncateSync(file);
}
