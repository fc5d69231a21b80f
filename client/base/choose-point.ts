/** Decides which recovery point a time or a name means, for `restore`, `export`, `revert` and the console. */

interface Wanted<Point> {
  /** Default: no limit. */
  readonly asOfMs?: number | undefined;
  /** Whether the point has the wanted file or folder. Default: any point will do. */
  readonly hasName?: (point: Point) => boolean;
}

/**
 * Returns the point with the latest time up to `asOfMs` that has the name; of equal times, the first. Times decide, not
 * the order in which the points were made, so a point's listed time selects it even after the clock was set back.
 */
export function choosePoint<Point extends { readonly at: number | string }>(
  points: readonly Point[],
  { asOfMs = Number.POSITIVE_INFINITY, hasName = () => true }: Wanted<Point> = {},
): Point | undefined {
  const timeOf = ({ at }: Point) => new Date(at).getTime();
  return points
    .filter((point) => timeOf(point) <= asOfMs && hasName(point))
    .toSorted((one, other) => timeOf(other) - timeOf(one))[0];
}
