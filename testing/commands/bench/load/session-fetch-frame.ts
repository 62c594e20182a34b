// The requests of an incremental fetch session for one topic, in version 11 and with a consumer's default limits. They
// share one buffer.
import { request } from "./frames.ts";

const waitAt = 23;
const sessionAt = 36;
const topicCountAt = 44;
const partitionBytes = 28;

export class SessionFetchFrame {
  readonly #head: Buffer;
  readonly #buffer: Buffer;
  #count = 0;

  constructor(topic: string, partitionCountMax: number) {
    const start = request(1, 11)
      .int32(-1)
      .int32(0)
      .int32(1)
      .int32(50 * 1024 * 1024)
      .int8(0)
      .int32(0)
      .int32(0);
    this.#head = start.int32(1).string(topic).int32(0).frame();
    this.#buffer = Buffer.alloc(this.#head.length + partitionCountMax * partitionBytes + 6);
  }

  /** Adds a partition to the next request. */
  add(partition: number, offset: number): void {
    const at = this.#head.length + this.#count++ * partitionBytes;
    const buffer = this.#buffer;
    buffer.writeInt32BE(partition, at);
    buffer.writeInt32BE(-1, at + 4); // The leader's epoch.
    buffer.writeInt32BE(0, at + 8);
    buffer.writeUInt32BE(offset, at + 12);
    buffer.writeInt32BE(-1, at + 16); // The log's start offset, which only followers send.
    buffer.writeInt32BE(-1, at + 20);
    buffer.writeInt32BE(1024 * 1024, at + 24);
  }

  /** Returns the request, which is valid until the next `add`. */
  take(sessionId: number, epoch: number, waitMsMax: number): Buffer {
    const buffer = this.#buffer;
    buffer.set(this.#head);
    buffer.writeInt32BE(waitMsMax, waitAt);
    buffer.writeInt32BE(sessionId, sessionAt);
    buffer.writeInt32BE(epoch, sessionAt + 4);
    buffer.writeInt32BE(this.#count, this.#head.length - 4);
    let end = this.#head.length + this.#count * partitionBytes;
    if (this.#count === 0) end = buffer.writeInt32BE(0, topicCountAt);
    // No forgotten topics, and no rack.
    end = buffer.writeIntBE(0, end, 6);
    buffer.writeInt32BE(end - 4, 0);
    this.#count = 0;
    return buffer.subarray(0, end);
  }
}
