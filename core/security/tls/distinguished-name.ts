// The subject name of a certificate in Java's form (RFC 2253). It becomes the principal, so every letter must be the same as in Kafka for ACLs to match.
import { childOf, childrenOf, type DerNode, derTag, objectIdOf, readDer } from "./der.ts";

/** The attribute types with a keyword in RFC 2253. Others are written as numbers, with their values in hex. */
const keywords: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
};

/** The certificate's subject name. Throws DerProblem if the bytes are not a certificate. */
export function subjectOf(certificate: Uint8Array): string {
  const body = childOf(readDer(Buffer.from(certificate)), 0, derTag.sequence);
  const hasVersion = childrenOf(body)[0]?.tag === derTag.context0;
  return distinguishedName(childOf(body, hasVersion ? 5 : 4, derTag.sequence));
}

function distinguishedName(name: DerNode): string {
  return childrenOf(name)
    .reverse()
    .map((part) => childrenOf(part).map(attributeOf).join("+"))
    .join(",");
}

function attributeOf(attribute: DerNode): string {
  const [type, value] = childrenOf(attribute);
  const id = objectIdOf(type!);
  const keyword = keywords[id];
  if (keyword === undefined) return `${id}=#${value!.whole.toString("hex")}`;
  return `${keyword}=${escaped(decodeString(value!))}`;
}

function decodeString({ content, tag }: DerNode): string {
  if (tag === derTag.utf8String) return content.toString("utf8");
  if (tag !== derTag.bmpString) return content.toString("latin1");
  return Buffer.from(content.subarray(0, content.length & ~1))
    .swap16()
    .toString("utf16le");
}

/** Escapes a value by RFC 2253 section 2.4. */
function escaped(text: string): string {
  return text
    .replace(/[,=+<>#;"\\]/g, "\\$&")
    .replace(/^ +| +$/g, (spaces) => spaces.replaceAll(" ", "\\ "))
    .replaceAll("\0", "\\00");
}
