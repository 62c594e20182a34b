// A value of the transaction log as Kafka's tools print it: with the name of its state in place of the number.
import { transactionStates } from "@blumfeld/core/coordinator";
import { protocolJson } from "@blumfeld/operations/inspect/protocol-json";

export function transactionValueJson(type: string, value: object, version: number): string {
  return protocolJson(type, value, version).replace(
    /(?<="transactionStatus":)\d+/,
    (id) => `"${transactionStates[Number(id)] ?? id}"`,
  );
}
