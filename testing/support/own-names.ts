// Makes the names that end in .test lead to loopback addresses that a test chooses, in this process.
import dns from "node:dns";

/** Returns the function that undoes this. */
export function resolveTestNames(addressOf: (name: string) => string): () => void {
  const { lookup } = dns;
  dns.lookup = new Proxy(lookup, {
    apply: (target, self, [name, ...rest]) =>
      Reflect.apply(target, self, [String(name).endsWith(".test") ? addressOf(name) : name, ...rest]),
  });
  return () => void Object.assign(dns, { lookup });
}
