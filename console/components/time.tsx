import { dateTime, shortTime } from "../format.ts";

/** A time in few characters; all of it on hovering. */
export function Time({ at }: { readonly at: string | number }) {
  return (
    <time dateTime={new Date(at).toISOString()} title={dateTime(at)}>
      {shortTime(at)}
    </time>
  );
}
