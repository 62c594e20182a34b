// Parses and compares IP addresses. Java and Node.js write the same IPv6 address differently: Java writes all its groups, Node.js leaves out groups of zeros.
// So addresses are compared as bytes.

const ipv4Mapped = "::ffff:";
const groupCount = 8;

/**
 * The 4 or 16 bytes of an address; null if the text is not an address. A zone after the address, such as `%eth0`, is ignored. An IPv4 address in IPv6 form
 * gives its 4 bytes.
 */
export function ipAddressBytes(text: string): Buffer | null {
  const plain = text.startsWith(ipv4Mapped) && text.includes(".") ? text.slice(ipv4Mapped.length) : text;
  const ipv4 = plain.split(".");
  if (ipv4.length === 4)
    return ipv4.every((part) => /^\d{1,3}$/.test(part) && Number(part) <= 255) ? Buffer.from(ipv4.map(Number)) : null;
  const [address = ""] = plain.split("%");
  const halves = address.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const given = halves.flat();
  const isWhole = halves.length === 1 ? given.length === groupCount : halves.length === 2 && given.length < groupCount;
  if (!isWhole || !given.every((group) => /^[0-9a-f]{1,4}$/i.test(group))) return null;
  const zeros = Array<string>(groupCount - given.length).fill("0");
  const groups = [...halves[0]!, ...zeros, ...(halves[1] ?? [])];
  return Buffer.from(groups.map((group) => group.padStart(4, "0")).join(""), "hex");
}

/** Whether both texts are the same IP address, even if they are written differently. Texts that are not IP addresses are compared as strings. */
export function isSameAddress(one: string, other: string): boolean {
  if (one === other) return true;
  if (!one.includes(":") && !other.includes(":")) return false;
  const bytes = ipAddressBytes(one);
  return bytes !== null && ipAddressBytes(other)?.equals(bytes) === true;
}

/** The subnet of a text in CIDR notation, such as `10.0.0.0/8` or `2001:db8::/32`; null if the text is not one. */
export function parseSubnet(text: string): { readonly bytes: Buffer; readonly bitCount: number } | null {
  const [, address = "", bits] = /^([\d.]+|[\da-f:]+)\/(\d{1,3})$/i.exec(text) ?? [];
  const bytes = bits === undefined ? null : ipAddressBytes(address);
  return bytes === null || Number(bits) > bytes.length * 8 ? null : { bytes, bitCount: Number(bits) };
}

/** Whether the address is in the subnet, whose first and last addresses count too. False if either text is invalid. */
export function isInSubnet(address: string, cidr: string): boolean {
  const subnet = parseSubnet(cidr);
  if (subnet === null) return false;
  const bytes = ipAddressBytes(address);
  if (bytes?.length !== subnet.bytes.length) return false;
  return bytes.every((byte, at) => {
    const freeBits = Math.min(Math.max((at + 1) * 8 - subnet.bitCount, 0), 8);
    return (byte ^ subnet.bytes[at]!) >> freeBits === 0;
  });
}
