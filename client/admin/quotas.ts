// Client quotas (KIP-546) for users, client ids and addresses.
import { ApiKey } from "@blumfeld/core/protocol";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, throwCode } from "./calls.ts";

/**
 * The entity that a quota applies to. A field that is null stands for every user, client id or address without a quota of its own. `ip` cannot be combined with
 * the other fields.
 */
export interface QuotaEntity {
  readonly user?: string | null;
  readonly clientId?: string | null;
  readonly ip?: string | null;
}

/** The quotas of an entity: a user, a client id, a user with a client id, or an IP address. */
export interface ClientQuota {
  readonly entity: QuotaEntity;
  /**
   * The quotas by Kafka's names: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate, connection_creation_rate. Rates are per
   * second.
   */
  readonly values: Readonly<Record<string, number>>;
}

/** Quotas to set or to remove. */
export interface QuotaChange {
  readonly entity: QuotaEntity;
  /** The new values by the quotas' names. Null removes the quota. */
  readonly values: Readonly<Record<string, number | null>>;
}

/** An entity, and whether its quotas were changed. */
export interface AlteredQuota extends ItemResult {
  readonly entity: QuotaEntity;
}

const entityTypes = { user: "user", clientId: "client-id", ip: "ip" } as const;
const entityNames = Object.keys(entityTypes) as (keyof QuotaEntity)[];

interface EntityPart {
  readonly entityType: string;
  readonly entityName: string | null;
}

function entityOf(parts: readonly EntityPart[]): QuotaEntity {
  const named = entityNames.flatMap((name) =>
    parts.filter(({ entityType }) => entityType === entityTypes[name]).map(({ entityName }) => [name, entityName]),
  );
  return Object.fromEntries(named);
}

function partsOf(entity: QuotaEntity): EntityPart[] {
  return entityNames
    .filter((name) => entity[name] !== undefined)
    .map((name) => ({ entityType: entityTypes[name], entityName: entity[name]! }));
}

/** Lists all quotas. */
export async function describeQuotas(calls: AdminCalls, options: CallOptions): Promise<ClientQuota[]> {
  const answer = await calls.any(ApiKey.DescribeClientQuotas, { components: [], strict: false }, options, (whole) =>
    throwCode(whole.errorCode, "describe quotas", whole.errorMessage),
  );
  return (answer.entries ?? []).map(({ entity, values }) => ({
    entity: entityOf(entity),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

export async function alterQuotas(
  calls: AdminCalls,
  changes: readonly QuotaChange[],
  options: CallOptions & { readonly validateOnly?: boolean },
): Promise<AlteredQuota[]> {
  const entries = changes.map(({ entity, values }) => ({
    entity: partsOf(entity),
    ops: Object.entries(values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }));
  const answer = await calls.controller(
    ApiKey.AlterClientQuotas,
    { entries, validateOnly: options.validateOnly ?? false },
    options,
  );
  return answer.entries.map(({ entity, errorCode, errorMessage }) => ({
    entity: entityOf(entity),
    error: itemError(errorCode, "change a quota", errorMessage),
  }));
}
