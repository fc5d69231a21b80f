/** Says that a file is locked, and until when. Both components render nothing for a file that is not. */

import { Icon } from "../components/icon.tsx";
import { dateTime } from "../format.ts";
import { text } from "../text/text.ts";

interface LockProps {
  readonly endMs: number;
}

function describeLock(endMs: number): string {
  const { locks } = text.value.actions;
  return Number.isFinite(endMs) ? locks.until(dateTime(endMs)) : locks.held;
}

/** For the details panel. */
export function LockNote({ endMs }: LockProps) {
  if (endMs <= Date.now()) return null;
  return (
    <p class="lock-note dim">
      <Icon name="lock" />
      {describeLock(endMs)}
    </p>
  );
}

/** For a row of the list. */
export function LockBadge({ endMs }: LockProps) {
  if (endMs <= Date.now()) return null;
  return (
    <span class="lock-badge dim" role="img" aria-label={describeLock(endMs)} title={describeLock(endMs)}>
      <Icon name="lock" />
    </span>
  );
}
