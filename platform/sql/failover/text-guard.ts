// Keeps passwords from those who can read the topic of jobs, or a backup of it.
import type { Logger, Random } from "@blumfeld/core/base";
import { nonceBytes, open, seal } from "@blumfeld/host/security";
import type { GuardedText } from "./records.ts";

export interface TextGuardOptions {
  /** The keys of stored secrets, of which the first encrypts. `creates`: whether to create a missing key file. */
  readonly keys: (creates: boolean) => readonly Buffer[];
  readonly random: Random;
  readonly logger: Logger;
}

export class TextGuard {
  readonly #options: TextGuardOptions;

  constructor(options: TextGuardOptions) {
    this.#options = options;
  }

  /** The result opens only under the same `name`. */
  guard(name: string, text: string, hasSecret: boolean): GuardedText {
    if (!hasSecret) return { plain: text };
    const { keys, logger, random } = this.#options;
    const [key] = keys(true);
    if (key !== undefined)
      return { sealed: seal(key, random.bytes(nonceBytes), Buffer.from(text), name).toString("base64") };
    logger.warn({ name }, "a definition with a password is only on this disk: set blumfeld.secrets.key.file");
    return {};
  }

  /** Null if the text was left out, or if no key fits. */
  open(name: string, { plain, sealed }: GuardedText = {}): string | null {
    if (sealed === undefined) return plain ?? null;
    for (const key of this.#options.keys(false)) {
      const bytes = open(key, Buffer.from(sealed, "base64"), name);
      if (bytes !== null) return bytes.toString();
    }
    return null;
  }
}
