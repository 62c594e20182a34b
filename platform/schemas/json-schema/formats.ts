// The checks of the keyword `format`, for programs that switch them on. Each takes time linear in the string's length.

function isDate(text: string): boolean {
  if (!/^\d{4}-\d\d-\d\d$/.test(text)) return false;
  const date = new Date(`${text}T00:00:00Z`);
  return !Number.isNaN(date.getTime()) && date.toISOString().startsWith(text);
}

function isTime(text: string): boolean {
  const found = /^([01]\d|2[0-3]):([0-5]\d):([0-5]\d|60)(?:\.\d+)?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/i.exec(text);
  if (found?.[3] !== "60") return found !== null;
  // A leap second ends a day in UTC.
  const [, hour, minute, , sign, zoneHour = 0, zoneMinute = 0] = found;
  const zone = (Number(zoneHour) * 60 + Number(zoneMinute)) * (sign === "-" ? -1 : 1);
  return (Number(hour) * 60 + Number(minute) - zone + 1) % (24 * 60) === 0;
}

const isHostname = (text: string): boolean =>
  text.length <= 253 && text.split(".").every((label) => /^(?!-)[a-z\d-]{1,63}(?<!-)$/i.test(label));

const isIpv4 = (text: string): boolean => /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/.test(text);
const isIpv6 = (text: string): boolean => /^[\da-f:.]{2,45}$/i.test(text) && URL.canParse(`http://[${text}]`);

function isEmail(text: string): boolean {
  const [, local, domain = ""] = /^(.{1,64})@([^@]+)$/.exec(text) ?? [];
  if (local === undefined) return false;
  const isAtoms = local.split(".").every((atom) => /^[\w!#$%&'*+/=?^`{|}~-]+$/.test(atom));
  const [, v6, literal] = /^\[(IPv6:)?(.*)\]$/.exec(domain) ?? [];
  const isDomain = literal === undefined ? isHostname(domain) : (v6 === undefined ? isIpv4 : isIpv6)(literal);
  return isDomain && (isAtoms || /^"([ !#-[\]-~]|\\[ -~])*"$/.test(local));
}

const isUriReference = (text: string): boolean => !/[^\w\-.~:/?#[\]@!$&'()*+,;=%]|%(?![\da-f]{2})|#[^#]*#/i.test(text);

/** Formats that are not listed here accept every string, as the specification demands of unknown ones. */
export const formatChecks: ReadonlyMap<string, (text: string) => boolean> = new Map(
  Object.entries({
    date: isDate,
    time: isTime,
    "date-time": (text: string) => isDate(text.slice(0, 10)) && /^t$/i.test(text.charAt(10)) && isTime(text.slice(11)),
    duration: (text: string) => /^P(?!$)((\d+Y)?(\d+M)?(\d+D)?(T(?!$)(\d+H)?(\d+M)?(\d+S)?)?|\d+W)$/.test(text),
    email: isEmail,
    hostname: isHostname,
    ipv4: isIpv4,
    ipv6: isIpv6,
    uri: (text: string) => /^[a-z][a-z\d+.-]*:/i.test(text) && isUriReference(text),
    "uri-reference": isUriReference,
    uuid: (text: string) => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text),
    "json-pointer": (text: string) => (text === "" || text.startsWith("/")) && !/~(?![01])/.test(text),
  }),
);
