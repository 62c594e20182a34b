// The time zone of this machine.
import { offsetText } from "@blumfeld/core/java";

let known: { readonly variable: string | undefined; readonly name: string } | undefined;

/** The name of the zone, such as `Asia/Tokyo`. For a zone without a name: its present offset, such as `GMT+09:00`. */
export function machineTimeZone(): string {
  const variable = process.env.TZ;
  if (known === undefined || known.variable !== variable) known = { variable, name: findName() };
  return known.name;
}

function findName(): string {
  const name: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (name !== undefined && name !== "Etc/Unknown") return name;
  return `GMT${offsetText(-new Date().getTimezoneOffset() * 60_000, "xxx")}`;
}
