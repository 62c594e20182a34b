// Recognizes a setting of a service that the command does not start.
import { serviceTable } from "./service-table.ts";

/** For a setting that is left to the broker. Null if it does not begin with a service's name. */
export function absentServiceWarning(setting: string): string | null {
  const name = setting.split("=")[0]!;
  const service = serviceTable.find((row) => name.startsWith(`${row.name}.`))?.name;
  if (service === undefined) return null;
  return `${name} is a setting of the service ${service}, which is not started; add the service, as in --with ${service}`;
}
