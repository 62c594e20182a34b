// What a table needs to survive its cluster: listing its files, going back to a snapshot, and moving to another folder.
export { relocate } from "./relocate.ts";
export { type StoredState, statesNear } from "./stored-states.ts";
export { type ListedManifest, nameIn, orMissing, readMetadataAt, snapshotsByNeed, TableFiles } from "./table-files.ts";
