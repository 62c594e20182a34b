// The limits of the REST proxy. Memory grows with what clients send and read, so each kind of work has a bound. What is beyond a bound is refused, or waits.

const mebibyte = 1024 * 1024;

export const restLimits = {
  /** How large the body of a v2 produce request may be. Its records are produced only when all of it has arrived and is valid. */
  produceBodyBytesMax: 64 * mebibyte,
  /** A v2 request is read, written and answered in slices of at most this size. Other requests run between them. */
  sliceRecordsMax: 4096,
  sliceBytesMax: 4 * mebibyte,
  /** How many of its records are kept in memory between their check and their write. Others are read a second time. */
  keptRecordsMax: 32_768,
  /** How large one key or value with a schema may be. Each JSON value in it counts 1, an object or array 8. */
  schemaDataWeightMax: 2_000_000,
  /** How many headers one record may have. */
  headerCountMax: 100_000,
  /** How large one record of a v3 produce stream may be, as JSON. */
  streamedRecordBytesMax: 16 * mebibyte,
  /**
   * How many bytes (`streamedBytesOpenMax`) and records (`streamedRecordsOpenMax`) of one produce stream may be open. A record is open until Kafka has
   * acknowledged it and the client has read its answer. While more are open, no further record is produced, and the client has to wait.
   */
  streamedBytesOpenMax: 8 * mebibyte,
  streamedRecordsOpenMax: 20_000,
  /**
   * The memory for all produce streams together. If it is used up, a stream reads its next record only when Kafka has acknowledged all earlier ones and the
   * client has read their answers. An incomplete record may then have at most `streamedBytesMin`.
   */
  streamedBytesAllMax: 256 * mebibyte,
  streamedBytesMin: 64 * 1024,
  /**
   * A produce stream that has got `streamedBytesMin` at once may read this much further ahead, so that its records fill large batches. Only the first half of
   * `streamedBytesAllMax` is used for this.
   */
  streamedBytesAhead: mebibyte,
  /** How long the id of an entry of `records:batch` may be. */
  batchIdLengthMax: 80,
  /** How many consumers the proxy has at the same time: consumer instances, and streams of records together. */
  consumerCountMax: 1_000,
  /** The memory for records that were fetched and not read yet, of all consumers together. */
  fetchedBytesMax: 512 * mebibyte,
  /**
   * The most memory that the fetched records of one consumer may take. Each consumer may use at least `consumerBytesMin`, even if all consumers together have
   * reached `fetchedBytesMax`.
   */
  consumerBytesMax: 16 * mebibyte,
  consumerBytesMin: 256 * 1024,
  /** How many requests may wait for one consumer instance. They are answered one after another. */
  instanceRequestsMax: 100,
  /** How many partitions one stream of records may read. The stream also sends its position in each of them, and this text must not become too long. */
  streamPartitionsMax: 1_000,
  /**
   * How many users may have a producer at the same time. If there is one more user, the proxy closes the producer that has been unused for the longest time.
   */
  producerCountMax: 1_000,
  /** How long a user's producer stays open after its last use. */
  producerIdleMsMax: 5 * 60_000,
  /** How many parsed schemas are kept in memory. */
  schemaCountMax: 1_000,
} as const;
