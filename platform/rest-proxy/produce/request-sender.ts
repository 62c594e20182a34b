// Sends the records of one request. Requests of a user share batches, and a broker refuses a whole batch for one invalid
// record, so the valid records of such a batch are sent again.
import type { KafkaError, Producer, ProducerRecord, RecordMetadata } from "@blumfeld/client";
import { Resender } from "@blumfeld/core/base";

/** Resolves with the result of each record: its metadata, such as the offset, or its error. Never rejects. */
export type SendRecords = (records: readonly ProducerRecord[]) => Promise<readonly (RecordMetadata | KafkaError)[]>;

export function requestSender(producer: Producer): SendRecords {
  const resender = new Resender<ProducerRecord, RecordMetadata>((records) => producer.send(records));
  return (records) => resender.send(records) as ReturnType<SendRecords>;
}
