// The time zone of this machine.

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
  const minutes = -new Date().getTimezoneOffset();
  const digits = (number: number): string => String(Math.floor(number)).padStart(2, "0");
  return `GMT${minutes < 0 ? "-" : "+"}${digits(Math.abs(minutes) / 60)}:${digits(Math.abs(minutes) % 60)}`;
}
