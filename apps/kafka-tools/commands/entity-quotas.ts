// Quotas of users, clients and IP addresses for `kafka-configs`, with the texts that it prints.

import type { Admin, QuotaEntity } from "@blumfeld/client";
import { javaDoubleText } from "@blumfeld/core/java";

/** One part of the entity that a quota applies to, such as the user. `name` is null for the default quota. If `name` is missing, every name matches. */
export interface QuotaPart {
  readonly kind: keyof QuotaEntity;
  readonly name?: string | null;
}

const words = { user: "user-principal", clientId: "client-id", ip: "ip" } as const;

/**
 * Returns a line for each entity that has quotas and has exactly these parts, such as a user and a client id. If the only part is a user, quotas of this user
 * with a client id are left out.
 */
export async function quotaLines(admin: Admin, parts: readonly QuotaPart[]): Promise<string[]> {
  const quotas = await admin.describeQuotas();
  const wanted = quotas.filter(
    ({ entity }) =>
      Object.keys(entity).length === parts.length &&
      parts.every(({ kind, name }) => entity[kind] !== undefined && (name === undefined || entity[kind] === name)),
  );
  return wanted.map(({ entity, values }) => {
    const who = Object.entries(entity).map(([kind, name]) => {
      const word = words[kind as keyof QuotaEntity];
      return name === null ? `the default ${word}` : `${word} '${name}'`;
    });
    const what = Object.entries(values)
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([quota, value]) => `${quota}=${javaDoubleText(value)}`);
    return `Quota configs for ${who.join(", ")} are ${what.join(", ")}`;
  });
}

/** Changes an entity's quotas. A null value removes the quota. */
export async function alterQuotas(
  admin: Admin,
  parts: readonly QuotaPart[],
  values: Readonly<Record<string, number | null>>,
): Promise<void> {
  const entity: QuotaEntity = Object.fromEntries(parts.map(({ kind, name }) => [kind, name ?? null]));
  const [altered] = await admin.alterQuotas([{ entity, values }]);
  if (altered!.error !== null) throw altered!.error;
}
