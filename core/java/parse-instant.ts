// Reads a date and time whose format no setting names.

const endsWithZone = /(Z|UTC?|GMT|[ECMP][SD]T|\d:\d\d(\.\d+)? ?[+-]\d\d(:?\d\d)?|(UTC|GMT)[+-]\d{4}( \(.*\))?)$/i;

/** Like `Date.parse`, but a string without a time zone is in UTC, and not in the zone of this machine. */
export function parseInstant(text: string): number {
  const trimmed = text.trim();
  const ms = Date.parse(trimmed);
  return Number.isNaN(ms) || endsWithZone.test(trimmed) ? ms : Date.parse(`${trimmed}Z`);
}
