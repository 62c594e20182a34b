// The key service `local-kms`, whose key is derived from a secret.
import { hkdfSync } from "node:crypto";
import type { KeyService } from "../field-keys.ts";
import { gcm } from "./ciphers.ts";

export const localType = "local-kms";

/** As in Confluent's clients, all KEKs of this service are the same key. */
export function localKeyService(secret: string): KeyService {
  const cipher = gcm(Buffer.from(hkdfSync("sha256", secret, "", "", 16)));
  return {
    wrap: (_kek, dataKey) => cipher.seal(dataKey),
    unwrap(_kek, wrapped) {
      const dataKey = cipher.open(wrapped);
      if (dataKey === null) throw new Error("the data key was encrypted with another secret");
      return dataKey;
    },
  };
}
