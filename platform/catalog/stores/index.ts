// The files of tables, in folders and in S3 buckets.
export {
  bucketPlaceOf,
  formerUrlsProperty,
  isBelow,
  isInFolder,
  listsByWriterProperty,
  localPath,
  objectOf,
  readOnlyProperty,
  servedBucket,
  servedFolderProperty,
  servesFilesProperty,
  storedLocation,
} from "./locations.ts";
export { Stores } from "./stores.ts";
