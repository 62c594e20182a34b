// The errors of a streams program. Kafka Streams calls them TopologyException and StreamsException.

/** The topology cannot be built: a name is taken or invalid, or parts do not fit together. */
export class TopologyError extends Error {
  override readonly name = "TopologyError";
}

/** The program cannot go on: a record could not be read, processed or written. `cause` is the original error. */
export class StreamsError extends Error {
  override readonly name = "StreamsError";
}

/** A query with `isLocal` has asked for a partition that this instance does not have now. */
export class StoreElsewhere extends StreamsError {}
