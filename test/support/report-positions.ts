/** Sequence numbers for the replica reports that tests propose. */

let positions = 0;

/** Returns a position higher than all earlier ones. */
export function nextPosition(): number {
  positions += 1;
  return positions;
}
