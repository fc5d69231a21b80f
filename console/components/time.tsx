/** Displays a timestamp in short form, with the full date and time as a tooltip. */

import { dateTime, shortTime } from "../format.ts";

export function Time({ at }: { readonly at: string | number }) {
  return (
    <time dateTime={new Date(at).toISOString()} title={dateTime(at)}>
      {shortTime(at)}
    </time>
  );
}
