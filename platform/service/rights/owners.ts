// Lets stored work, such as a connector or a SQL job, run as the user who owns it, also after a restart. Only the owner's
// name is stored. The service acts through a delegation token, so the brokers enforce the owner's ACLs and quotas, and
// their audit log names the owner.
import { DelegatedUser, type DelegationParts, NoTokenError } from "../login/delegated-user.ts";
import type { User } from "../login/user.ts";
import type { Rights } from "./rights.ts";

/** What a service stores with a user's work. */
export interface Owner {
  readonly name: string;
  /** Whether the cluster's list of SCRAM users had this user. If so, the work ends when the user is deleted. */
  readonly isScramUser: boolean;
}

export class Owners {
  readonly #parts: DelegationParts;
  readonly #self: User;
  readonly #rights: Pick<Rights, "of">;
  readonly #acting = new Map<string, DelegatedUser>();

  constructor(parts: DelegationParts, self: User, rights: Pick<Rights, "of">) {
    this.#parts = parts;
    this.#self = self;
    this.#rights = rights;
  }

  /**
   * The owner to store with new work of this user. Null: the work has none and runs as the service, because the service
   * asks for no login, or because the user is an administrator and the cluster has no delegation tokens. Other users of
   * such a cluster get an HttpError 403.
   */
  async of(user: User): Promise<Owner | null> {
    const { name } = user;
    if (name === null) return null;
    const owner = { name, isScramUser: user.isScramUser === true };
    try {
      await this.userOf(owner).clientOptions();
      return owner;
    } catch (error) {
      if (error instanceof NoTokenError && (await this.#rights.of(user, 0)).isAdministrator) return null;
      throw error;
    }
  }

  /** The user as whom an owner's work runs. Its client options stay valid for as long as the service runs. */
  userOf(owner: Owner | null): User {
    if (owner === null) return this.#self;
    const { sasl } = this.#parts.cluster;
    const isOwn = sasl !== undefined && "username" in sasl && sasl.username === owner.name;
    if (isOwn) return { ...this.#self, name: owner.name };
    const key = `${owner.isScramUser} ${owner.name}`;
    const acting = this.#acting.get(key) ?? new DelegatedUser(owner.name, owner.isScramUser, this.#parts);
    this.#acting.set(key, acting);
    return acting.user;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#acting.values()].map((one) => one.close()));
  }
}

/** Reads an owner from stored JSON. Null if there is none, as in work that an earlier release has stored. */
export function ownerIn(stored: unknown): Owner | null {
  const { isScramUser, name } = (stored ?? {}) as Partial<Owner>;
  return typeof name === "string" ? { name, isScramUser: isScramUser === true } : null;
}
