// The cases of `npm run check -- released`. Those of one format and one kind of data are a part, which CI queues.
import type { Ending } from "./nodes.ts";
import type { releasedCommits } from "./release.ts";

const dataUpToFormat3 = ["platform", "services", "machine", "broker"] as const;
const dataOfFormat4 = ["copies", "notices", "teams", "rebuilds"] as const;
const dataOfFormat5 = ["job-folders", "job-topics", "defaults", "outbox", "positions", "encrypted"] as const;

export interface Case {
  readonly format: keyof typeof releasedCommits;
  readonly data:
    | (typeof dataUpToFormat3 | typeof dataOfFormat4 | typeof dataOfFormat5)[number]
    | "programs"
    | "way-back";
  readonly count: 1 | 3;
  readonly how: Ending;
  /** Whether it runs only if its part or its format is named, because it takes long. */
  readonly isOnRequest?: boolean;
}

export const allCases: readonly Case[] = [
  ...(["cleanly", "by kill -9"] as const).flatMap((how): Case[] => [
    ...dataOfFormat5.map((data): Case => ({ format: 5, data, count: 1, how })),
    ...dataOfFormat4.map((data): Case => ({ format: 4, data, count: 1, how })),
    { format: 4, data: "way-back", count: 1, how },
    { format: 2, data: "platform", count: 1, how },
    { format: 3, data: "services", count: 1, how },
    { format: 3, data: "machine", count: 1, how },
    { format: 1, data: "broker", count: 3, how },
    { format: 1, data: "broker", count: 1, how },
  ]),
  { format: 5, data: "way-back", count: 1, how: "cleanly" },
  ...([4, 5] as const).map((format): Case => ({ format, data: "programs", count: 1, how: "cleanly" })),
  // A release also stores the data of the formats before its own. To save time, that is opened only after a kill.
  { format: 3, data: "platform", count: 1, how: "by kill -9", isOnRequest: true },
  { format: 3, data: "broker", count: 1, how: "by kill -9" },
  ...dataUpToFormat3.map((data): Case => ({ format: 4, data, count: 1, how: "by kill -9" })),
  { format: 4, data: "broker", count: 3, how: "cleanly" },
  ...[...dataOfFormat4, ...dataUpToFormat3].map((data): Case => ({ format: 5, data, count: 1, how: "by kill -9" })),
  { format: 5, data: "broker", count: 3, how: "cleanly" },
];

export const partOf = ({ data, format }: Case): string => `${format}-${data}`;
export const partNames = [...new Set(allCases.map(partOf))].sort();
