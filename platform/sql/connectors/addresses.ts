// Compares the addresses that tables name with those of the gateway's own cluster and registry.

/** The addresses in a list with commas. The usual names of this machine become one. */
export const addressesIn = (list: string): string[] =>
  list
    .split(",")
    .map((one) =>
      one
        .trim()
        .replace(/\/$/, "")
        .replace(/^(SASL_)?(PLAINTEXT|SSL):\/\//i, "")
        .replace(/(?<start>^|\/\/)(localhost|\[::1\]):/, "$<start>127.0.0.1:"),
    )
    .filter((one) => one !== "");

/** Whether any address of one list is in the other. */
export function isAmong(list: string, other: string): boolean {
  const known = addressesIn(other);
  return addressesIn(list).some((address) => known.includes(address));
}
