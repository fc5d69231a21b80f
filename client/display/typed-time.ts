/**
 * Reads a date and time that a person has typed. `Date.parse` guesses: it reads `05.12.2026` as the 12th of May,
 * `Jan 3` as a day of 2001, and `2026-2-30` as a day in March. Here a text has exactly one reading, or it is refused.
 */

/** The day, minute or second that a text names. */
export interface TimeSpan {
  readonly start: Date;
  /** The last millisecond of the span. */
  readonly end: Date;
  readonly isDay: boolean;
}

/** Why a text names no single time. Each of the `readings` is a text that does. */
export type TimeRefusal =
  | { readonly problem: "unknown-form" | "no-such-time" }
  | { readonly problem: "ambiguous" | "no-year"; readonly readings: readonly string[] };

type Day = readonly [year: number, month: number, day: number];

interface Clock {
  readonly sinceMidnightMs: number;
  readonly lengthMs: number;
}

const minuteMs = 60_000;
const dayMs = 86_400_000;

const clockPattern =
  /(?:(?<=\d)t|,? (?:at )?)(\d\d?)(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?: ?([ap])m)?| ?([ap])m)(?![\d:.])/;
const zonePattern =
  /^ ?(?:z|utc?|gmt|([ecmp][sd]t)|(?:utc|gmt)?([+-])(\d\d?)(?::?([0-5]\d))?)(?: \(.*\))?(?= \d{4}$|$)/;
/** The zones of RFC 5322, in hours. Other abbreviations are not unique: BST is in Britain and in Bangladesh. */
const namedZones: Readonly<Record<string, number>> = {
  edt: -4,
  est: -5,
  cdt: -5,
  cst: -6,
  mdt: -6,
  mst: -7,
  pdt: -7,
  pst: -8,
};
const weekdayPattern = /^(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?,? /;
const monthLanguages = ["en", "pt", "es", "fr", "de", "it", "nl"];

/** Reads `text` in the local time zone, unless it names a zone. */
export function readTime(text: string, now = new Date()): TimeSpan | TimeRefusal {
  const parts = splitTime(text.trim().toLowerCase().replace(/\s+/g, " ").replace(weekdayPattern, ""));
  if ("problem" in parts) return parts;
  const { date, clock, offsetMinutes } = parts;
  const readingOf = (day: Day) => isoText(day, clock, offsetMinutes);
  const { candidates, lacksYear } = daysOf(date, now);
  if (candidates.length === 0) return { problem: "unknown-form" };
  const days = candidates.filter(exists);
  const [day] = days;
  if (day === undefined) return { problem: "no-such-time" };
  const readings = [...new Set(days.map(readingOf))];
  if (lacksYear) return { problem: "no-year", readings };
  if (readings.length > 1) return { problem: "ambiguous", readings };
  if (offsetMinutes === undefined) return localSpan(day, clock);
  const startMs = utcMsOf(day) + (clock?.sinceMidnightMs ?? 0) - offsetMinutes * minuteMs;
  return spanOf(startMs, clock?.lengthMs ?? dayMs, clock === undefined);
}

function splitTime(text: string): { date: string; clock?: Clock; offsetMinutes?: number } | TimeRefusal {
  const found = clockPattern.exec(text);
  const dateEnd = found?.index ?? /(?<=\d)z$| (?:utc?|gmt)\b|$/.exec(text)?.index;
  const rest = text.slice((dateEnd ?? 0) + (found?.[0].length ?? 0));
  const [zone = "", name = "", sign, hours = "0", minutes = "0"] = zonePattern.exec(rest) ?? [];
  // The `date` command prints the year last.
  const year = rest.slice(zone.length);
  if (!/^(?: \d{4})?$/.test(year) || Number(hours) > 14) return { problem: "unknown-form" };
  const clock = found === null ? undefined : clockOf(found);
  if (found !== null && clock === undefined) return { problem: "no-such-time" };
  const offsetMinutes = (sign === "-" ? -1 : 1) * (60 * (namedZones[name] ?? Number(hours)) + Number(minutes));
  return { date: text.slice(0, dateEnd) + year, ...(clock && { clock }), ...(zone !== "" && { offsetMinutes }) };
}

function clockOf([, hours, minutes = "0", seconds, fraction, half, halfOfHour]: RegExpExecArray): Clock | undefined {
  const noon = half ?? halfOfHour;
  if ((noon !== undefined && Number(hours) > 12) || Number(minutes) > 59 || Number(seconds) > 59) return undefined;
  const hour = noon === undefined ? Number(hours) : (Number(hours) % 12) + (noon === "p" ? 12 : 0);
  const ms = Number((fraction ?? "").padEnd(3, "0").slice(0, 3));
  const sinceMidnightMs = (60 * hour + Number(minutes)) * minuteMs + 1000 * Number(seconds ?? 0) + ms;
  if (sinceMidnightMs > dayMs) return undefined;
  if (fraction !== undefined) return { sinceMidnightMs, lengthMs: 1 };
  return { sinceMidnightMs, lengthMs: seconds === undefined ? minuteMs : 1000 };
}

/** Returns each day that somebody may mean by `date`, whether or not it exists. */
function daysOf(date: string, now: Date): { readonly candidates: readonly Day[]; readonly lacksYear?: boolean } {
  if (date === "yesterday") {
    const day = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1, 12);
    return { candidates: [[day.getFullYear(), day.getMonth() + 1, day.getDate()]] };
  }
  const fields = date.split(/\.? de |[.,] ?|[ /-]|(?<=\d)(?=[a-z])|(?<=[a-z])(?=\d)/);
  const numbers = fields.filter((field) => /^(?:\d\d?|\d{4})$/.test(field));
  const words = fields.filter((field) => !numbers.includes(field));
  const [first = "", second = "", third = ""] = numbers;
  const [one, two] = [Number(first), Number(second)];
  if (words.length === 0 && numbers.length === 3) {
    const yearFirst: Day = [yearOf(first), two, Number(third)];
    if (first.length === 4) return { candidates: [yearFirst] };
    if (third.length === 1) return { candidates: [] };
    const mayStartWithYear = date.includes("-") && first.length === 2 && third.length === 2;
    return {
      candidates: [[yearOf(third), two, one], [yearOf(third), one, two], ...(mayStartWithYear ? [yearFirst] : [])],
    };
  }
  if (words.length === 0 && first.length === 4 && numbers.length === 2) return { candidates: endsOfMonth(one, two) };
  const month = words.length === 1 ? monthOf(words[0] ?? "") : undefined;
  if (month === undefined) return { candidates: [] };
  if (numbers.length === 2 && first.length === 4) return { candidates: [[one, month, two]] };
  if (numbers.length === 2 && second.length > 1) return { candidates: [[yearOf(second), month, one]] };
  if (numbers.length !== 1) return { candidates: [] };
  if (first.length === 4) return { candidates: endsOfMonth(one, month) };
  return { candidates: [0, 1].map((back) => [now.getFullYear() - back, month, one]), lacksYear: true };
}

function endsOfMonth(year: number, month: number): Day[] {
  return [1, new Date(Date.UTC(year, month, 0)).getUTCDate()].map((day) => [year, month, day]);
}

function yearOf(digits: string): number {
  if (digits.length === 4) return Number(digits);
  return Number(digits) + (Number(digits) < 50 ? 2000 : 1900);
}

/** Takes the name of a month, or a beginning of three letters or more that fits only one month. */
function monthOf(word: string): number | undefined {
  const formats = monthLanguages.map((language) => new Intl.DateTimeFormat(language, { month: "long" }));
  const months = Array.from({ length: 12 }, (_, index) => index + 1).filter((month) =>
    formats.some((format) =>
      format
        .format(new Date(2000, month - 1, 15))
        .toLowerCase()
        .startsWith(word),
    ),
  );
  return word.length >= 3 && months.length === 1 ? months[0] : undefined;
}

function utcMsOf([year, month, day]: Day): number {
  return Date.UTC(year, month - 1, day);
}

function exists(day: Day): boolean {
  const date = new Date(utcMsOf(day));
  return [date.getUTCFullYear(), date.getUTCMonth() + 1, date.getUTCDate()].every((part, at) => part === day[at]);
}

/**
 * When the clocks change, a day does not have 24 hours. As in `Date`, a repeated time is the first, and a skipped time
 * moves forward. A refusal would stop a nightly job twice a year.
 */
function localSpan([year, month, day]: Day, clock: Clock | undefined): TimeSpan {
  const localMs = (sinceMidnightMs: number) => new Date(year, month - 1, day, 0, 0, 0, sinceMidnightMs).getTime();
  if (clock === undefined) return spanOf(localMs(0), localMs(dayMs) - localMs(0), true);
  return spanOf(localMs(clock.sinceMidnightMs), clock.lengthMs, false);
}

function spanOf(startMs: number, lengthMs: number, isDay: boolean): TimeSpan {
  return { start: new Date(startMs), end: new Date(startMs + lengthMs - 1), isDay };
}

function isoText(day: Day, clock: Clock | undefined, offsetMinutes: number | undefined): string {
  const iso = new Date(utcMsOf(day) + (clock?.sinceMidnightMs ?? 0)).toISOString();
  const length = clock === undefined ? 10 : ({ [minuteMs]: 16, 1000: 19 }[clock.lengthMs] ?? 23);
  if (offsetMinutes === undefined) return iso.slice(0, length);
  if (offsetMinutes === 0) return `${iso.slice(0, length)}Z`;
  const offset =
    (offsetMinutes < 0 ? "-" : "+") + new Date(Math.abs(offsetMinutes) * minuteMs).toISOString().slice(11, 16);
  return `${iso.slice(0, length)}${clock === undefined ? " UTC" : ""}${offset}`;
}
