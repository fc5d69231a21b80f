/** Parses the dates in HTTP headers such as `If-Modified-Since`. */

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const day = "(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)";
const month = `(?<month>${months.join("|")})`;
const time = "(?<hours>\\d\\d):(?<minutes>\\d\\d):(?<seconds>\\d\\d)";
/** The standard allows only GMT, but libs3 and `date -R` send the other forms. */
const zone = "(?:GMT|UTC|(?<sign>[+-])(?<zoneHours>\\d\\d)(?<zoneMinutes>[0-5]\\d))";
/** The current format, and two obsolete ones that recipients must also accept. */
const formats = [
  new RegExp(`^${day}, (?<date>\\d\\d) ${month} (?<year>\\d{4}) ${time} ${zone}$`),
  new RegExp(`^(?:Mon|Tues|Wednes|Thurs|Fri|Satur|Sun)day, (?<date>\\d\\d)-${month}-(?<year>\\d\\d) ${time} ${zone}$`),
  new RegExp(`^${day} ${month} (?<date>[ \\d]\\d) ${time} (?<year>\\d{4})$`),
];
const maxYearsAhead = 50;

/** Parses an HTTP date (RFC 9110 §5.6.7) into Unix milliseconds. Returns undefined for anything else. */
export function parseHttpDate(value: string | undefined, nowMs: number): number | undefined {
  if (value === undefined) return undefined;
  for (const format of formats) {
    const parts = format.exec(value)?.groups;
    if (parts === undefined) continue;
    const number = (name: string) => Number(parts[name]);
    const monthIndex = months.indexOf(parts["month"] ?? "");
    const msIn = (year: number) =>
      Date.UTC(year, monthIndex, number("date"), number("hours"), number("minutes"), number("seconds"));
    if (new Date(msIn(2000)).getUTCMonth() !== monthIndex) return undefined;
    const zoneOffsetMs = parts["sign"] === undefined ? 0 : (number("zoneHours") * 60 + number("zoneMinutes")) * 60_000;
    const year = parts["year"]?.length === 2 ? fullYear(number("year"), msIn, nowMs) : number("year");
    return msIn(year) - (parts["sign"] === "-" ? -zoneOffsetMs : zoneOffsetMs);
  }
  return undefined;
}

/** Expands a two-digit year to the latest matching year that puts the date at most 50 years in the future. */
function fullYear(lastDigits: number, msIn: (year: number) => number, nowMs: number): number {
  const latest = new Date(nowMs);
  latest.setUTCFullYear(latest.getUTCFullYear() + maxYearsAhead);
  const year = Math.floor(latest.getUTCFullYear() / 100) * 100 + lastDigits;
  return msIn(year) > latest.getTime() ? year - 100 : year;
}
