// What other packages need to follow the change records of a table.
export { CopyNotices } from "./copy-notices.ts";
export { KeyOrder } from "./key-order.ts";
export * from "./last-truncate.ts";
export { memberOf, positionOfSource, resyncHeader, sourceTableOf } from "./log-position.ts";
