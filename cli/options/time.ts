/** Parses the times in command-line options, such as `--as-of 2h`. */

import { InvalidArgumentError } from "commander";
import { readTime, type TimeRefusal, type TimeSpan } from "../../client/display/typed-time.ts";
import { durationParser } from "./duration.ts";

/** Parses a past time, a date or an age such as `2h`. A date is the whole day. */
export function parseTimeSpan(text: string): TimeSpan {
  if (/^\d+ ?(?:[smhdwy]|mo|min)$/i.test(text)) {
    const start = new Date(Date.now() - 1000 * durationParser(36_500)(text));
    return { start, end: start, isDay: false };
  }
  const span = readTime(text);
  if ("problem" in span)
    throw new InvalidArgumentError(
      timeAdvice(
        span,
        "Use a time such as 2026-12-20T18:00 or 2026-12-20T18:00-03:00, yesterday, or an age such as 2h or 3d.",
      ),
    );
  if (span.start.getTime() > Date.now()) throw new InvalidArgumentError("It is in the future.");
  return span;
}

/** The start of the given month, day, minute or second, for what lies before it or has happened since. */
export function parseTime(text: string): Date {
  return parseTimeSpan(text.replace(/^\d{4}-\d\d$/, "$&-01")).start;
}

/** The end of the given day, minute or second, because lists cut off the rest of a time. */
export function parseInclusiveTime(text: string): Date {
  return parseTimeSpan(text).end;
}

/** Says why a time was refused, and what to write. `forms` is the sentence that lists the option's forms. */
export function timeAdvice(refusal: TimeRefusal, forms: string): string {
  switch (refusal.problem) {
    case "unknown-form":
      return forms;
    case "no-such-time":
      return `There is no such day or time. ${forms}`;
    case "no-year":
      return `It has no year. Write ${refusal.readings.join(" or ")}.`;
    case "ambiguous":
      return `It can be read in more than one way. Write ${refusal.readings.join(" or ")}.`;
  }
}
