// Avro's container files, for the S3 connectors, SQL's connector `filesystem` and Iceberg's manifests.
export { ByteQueue, type ContainerHeader, type ListCodec, readHeader, readValues } from "./read.ts";
export { type AvroCompression, avroCompressions, ContainerWriter } from "./write.ts";
