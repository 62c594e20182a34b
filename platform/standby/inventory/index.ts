export { type KeyTexts, requireKeyFile } from "./key-files.ts";
export { orRefusal } from "./kind.ts";
export * from "./rows.ts";
export {
  type Loaded,
  type LoadOptions,
  loadAcls,
  loadState,
  type SavedState,
  type SaveOptions,
  saveState,
} from "./saved-state.ts";
export { recordShared, sharedWith } from "./shared-items.ts";
export * from "./synced-state.ts";
export { protectTransitTopics } from "./transit-topics.ts";
export * from "./unlisted.ts";
export { userKind } from "./user-kind.ts";
