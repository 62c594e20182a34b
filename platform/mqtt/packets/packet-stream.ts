// Divides the bytes of a connection into packets. A packet may arrive in any number of parts. Memory is used only for bytes that have arrived: a packet that is
// too large is refused by its length, before its content is read.
import { decodePacket } from "./decode.ts";
import type { ClientPacket, Version } from "./packet.ts";
import { MqttProblem, malformed, reason } from "./reason-codes.ts";

const noBytes = Buffer.alloc(0);

export class PacketStream {
  /** The connection's protocol version. The caller sets it after the client's CONNECT packet, which names the version. */
  version: Version | null = null;
  readonly #packetBytesMax: number;
  /** Received bytes. Those from `position` to `end` are not decoded yet. */
  #buffer: Buffer = noBytes;
  #position = 0;
  #end = 0;
  /** Whether `buffer` was allocated here and not by the socket. Only then may bytes be written to it. */
  #isOwn = false;
  /** How many bytes the next packet has. 0 while that is unknown. */
  #wantedBytes = 0;

  constructor(packetBytesMax: number) {
    this.#packetBytesMax = packetBytesMax;
  }

  /** Whether bytes have arrived that are not decoded yet. */
  get hasBytes(): boolean {
    return this.#position < this.#end;
  }

  push(chunk: Buffer): void {
    const leftBytes = this.#end - this.#position;
    if (leftBytes === 0) {
      this.#buffer = chunk;
      this.#isOwn = false;
      this.#position = 0;
      this.#end = chunk.length;
      return;
    }
    const bytes = leftBytes + chunk.length;
    // Payloads are views of the buffer, so decoded bytes are never overwritten: new bytes are written from `end` on, or into a larger buffer that replaces this
    // one. The buffer doubles its size at most, whatever length the packet declares.
    if (!this.#isOwn || this.#end + chunk.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(bytes, Math.min(this.#wantedBytes, 2 * bytes)));
      this.#buffer.copy(larger, 0, this.#position, this.#end);
      this.#buffer = larger;
      this.#isOwn = true;
      this.#position = 0;
      this.#end = leftBytes;
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /** The next packet, or null if it has not arrived completely. Throws an MqttProblem if the bytes are not a packet. */
  next(): ClientPacket | null {
    const buffer = this.#buffer;
    const position = this.#position;
    const available = this.#end - position;
    if (available < Math.max(2, this.#wantedBytes)) return null;
    let length = 0;
    let at = position + 1;
    for (let shift = 0; ; shift += 7) {
      if (shift === 28) throw malformed("the length of a packet has more than four bytes");
      if (at === this.#end) return null;
      const byte = buffer[at++]!;
      length |= (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    const end = at + length;
    if (end - position > this.#packetBytesMax) {
      const problem = `a packet of ${end - position} bytes is above mqtt.message.max.bytes=${this.#packetBytesMax}`;
      throw new MqttProblem(reason.packetTooLarge, problem);
    }
    if (end > this.#end) {
      this.#wantedBytes = end - position;
      return null;
    }
    this.#wantedBytes = 0;
    this.#position = end;
    const packet = decodePacket(buffer[position]!, buffer, at, end, this.version);
    if (end === this.#end) {
      this.#buffer = noBytes;
      this.#position = 0;
      this.#end = 0;
    }
    return packet;
  }
}
