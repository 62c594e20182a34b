// Parses DER (ITU-T X.690) as far as key stores and certificate names need it. The results are views of the input, not copies. Every declared length is
// checked.

export interface DerNode {
  /** The element's identifier byte, which has its type. */
  readonly tag: number;
  readonly content: Buffer;
  /** The bytes of the whole element: tag, length and content. */
  readonly whole: Buffer;
}

export const derTag = {
  integer: 0x02,
  octetString: 0x04,
  objectId: 0x06,
  utf8String: 0x0c,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
  context0: 0xa0,
} as const;

export class DerProblem extends Error {
  override name = "DerProblem";
}

/** The element that begins at `from`. Throws DerProblem if it is incomplete or its length is invalid. */
export function readDer(bytes: Buffer, from = 0): DerNode {
  const first = bytes[from + 1];
  if (first === undefined) throw new DerProblem("the data ends in the middle of an element");
  let start = from + 2;
  let length = first;
  if (first >= 0x80) {
    const lengthBytes = first & 0x7f;
    if (lengthBytes === 0 || lengthBytes > 4 || start + lengthBytes > bytes.length)
      throw new DerProblem("the length of an element cannot be read");
    length = bytes.readUIntBE(start, lengthBytes);
    start += lengthBytes;
  }
  if (start + length > bytes.length) throw new DerProblem("an element is longer than the element that contains it");
  return {
    tag: bytes[from]!,
    content: bytes.subarray(start, start + length),
    whole: bytes.subarray(from, start + length),
  };
}

/** The elements inside an element. Throws DerProblem if one of them is incomplete or its length is invalid. */
export function childrenOf(node: DerNode): DerNode[] {
  const children: DerNode[] = [];
  for (let at = 0; at < node.content.length;) {
    const child = readDer(node.content, at);
    children.push(child);
    at += child.whole.length;
  }
  return children;
}

/** The element at `index` inside `node`. Throws DerProblem if there is none or it does not have this tag. */
export function childOf(node: DerNode, index: number, tag: number): DerNode {
  const child = childrenOf(node)[index];
  if (child?.tag !== tag) throw new DerProblem(`element ${index} has an unexpected type`);
  return child;
}

/** An ASN.1 object identifier as text, such as `1.2.840.…`. */
export function objectIdOf({ content }: DerNode): string {
  const arcs: number[] = [];
  let value = 0;
  for (const byte of content) {
    value = value * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    if (arcs.length === 0) {
      const top = Math.min(2, Math.floor(value / 40));
      arcs.push(top, value - top * 40);
    } else arcs.push(value);
    value = 0;
  }
  return arcs.join(".");
}

export function integerOf({ content }: DerNode): number {
  if (content.length === 0 || content.length > 6) throw new DerProblem("a number is out of range");
  return content.readIntBE(0, content.length);
}
