// Reads the fields of one packet: integers, strings and binary data. Every read checks that the packet has the bytes. Payloads are views of the packet's
// buffer.
import { isUtf8 } from "node:buffer";
import { ByteCursor } from "@blumfeld/core/base";
import { malformed } from "./reason-codes.ts";

/** How many checked topic names are remembered. A publisher uses few names, and looking one up is cheaper than checking it again. */
const knownNamesMax = 4_096;
/** Topic names that take more bytes than this are not remembered, but checked each time. */
const knownNameBytesMax = 256;
const knownNames = new Map<string, string>();

export class PacketReader extends ByteCursor {
  protected malformed(): Error {
    return malformed("the packet ends within a field");
  }

  /** Reads a variable byte integer: one to four bytes with seven bits of the number in each. */
  varint(): number {
    let value = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.uint8();
      value |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      if (byte === 0 && shift > 0) throw malformed("an integer has more bytes than it needs");
      return value;
    }
    throw malformed("an integer has more than four bytes");
  }

  bytes(): Buffer {
    return this.view(this.uint16());
  }

  string(): string {
    const length = this.uint16();
    const at = this.take(length);
    return checkedText(this.buffer, at, at + length);
  }

  /** Reads a string that often comes again, such as a topic name. The last strings are remembered, so their bytes need not be checked again. */
  name(): string {
    const length = this.uint16();
    const at = this.take(length);
    const end = at + length;
    if (length > knownNameBytesMax) return checkedText(this.buffer, at, end);
    const raw = this.buffer.toString("latin1", at, end);
    let name = knownNames.get(raw);
    if (name === undefined) {
      name = checkedText(this.buffer, at, end);
      if (knownNames.size >= knownNamesMax) knownNames.clear();
      knownNames.set(raw, name);
    }
    return name;
  }
}

function checkedText(buffer: Buffer, from: number, to: number): string {
  const bytes = buffer.subarray(from, to);
  if (!isUtf8(bytes)) throw malformed("a string is not valid UTF-8");
  if (bytes.includes(0)) throw malformed("a string contains U+0000");
  return bytes.toString("utf8");
}
