export * from "./directory-storage.ts";
export * from "./object-upload.ts";
export { type S3Place, s3AttemptsMax } from "./s3-connection.ts";
export * from "./s3-objects.ts";
export * from "./s3-storage.ts";
