// What one user may do with the platform's resources at one moment.

import type {
  PlatformAcls,
  PlatformOperation,
  PlatformResourceType,
  PlatformRight,
  ResourcePattern,
  Verdict,
} from "@blumfeld/core/security";
import { hintWord } from "@blumfeld/host/system";
import type { Access } from "./audit.ts";

export interface RightOptions {
  /**
   * Only for resources that have owners: the owner's name. Owners may do everything with their own resource, unless an
   * entry denies it or its name belongs to a team that they are not in. Null: the resource runs with
   * the service's rights, so only administrators may change it.
   */
  readonly owner?: string | null;
  /** Whether an entry applies to the resource. Default: by its name or prefix. */
  readonly covers?: (pattern: ResourcePattern, name: string) => boolean;
}

export class UserRights {
  /** Null if the service asks for no login. */
  readonly name: string | null;
  /** Administrators may do everything in the services, since they could give themselves any right. */
  readonly isAdministrator: boolean;
  readonly #acls: PlatformAcls;

  constructor(name: string | null, isAdministrator: boolean, acls: PlatformAcls) {
    this.name = name;
    this.isAdministrator = isAdministrator;
    this.#acls = acls;
  }

  allows(right: PlatformRight, { covers, owner }: RightOptions = {}): boolean {
    if (this.isAdministrator) return true;
    if (owner === null && right.operation !== "describe") return false;
    const verdict = this.verdict(right, covers);
    return verdict === "allow" || (verdict === "none" && this.owns(right.name, owner));
  }

  /** Whoever leaves a team loses its work, also what they have created. */
  owns(name: string, owner: string | null | undefined): boolean {
    return owner === this.name && (this.isAdministrator || this.reservingTeam(name) === null);
  }

  /** The team whose prefix this name has. */
  teamOf(name: string): string | null {
    return this.#acls.teams.teamOf(name);
  }

  /** What the entries alone say about a right. */
  verdict(right: PlatformRight, covers?: RightOptions["covers"]): Verdict {
    return this.#acls.verdict(`User:${this.name}`, right, covers);
  }

  /** The team whose prefix this name has, unless the user is one of its members. */
  reservingTeam(name: string): string | null {
    return this.#acls.teams.reservedBy(name, `User:${this.name}`);
  }

  /** The entries that allow or deny the user this operation, on whichever resources of the type. */
  entriesFor<Type extends PlatformResourceType>(type: Type, operation: PlatformOperation<Type>) {
    return this.#acls.entriesFor(`User:${this.name}`, type, operation);
  }
}

/** The next step for a user who lacks a right. */
export const grantingStep = (user: string | null, { name, operation, type }: Access): string =>
  `an administrator can give it: blum acl add allow ${hintWord(`User:${user}`)} ${operation} ${hintWord(`${type}:${name}`)}`;
