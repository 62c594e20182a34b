// The part of a log in remote storage (KIP-405): which segments exist, which of them a log can use, and which can be deleted.
export * from "./bucket-owner.ts";
export * from "./remote-gaps.ts";
export * from "./remote-index.ts";
export * from "./remote-log-store.ts";
export * from "./remote-retention.ts";
export * from "./remote-search.ts";
export * from "./remote-segment.ts";
export * from "./remote-segments.ts";
export * from "./remote-storage.ts";
