/** The clients who list a point in pages, and who bring a file back from one. */

import { isDeepStrictEqual } from "node:util";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { Run } from "./point-checks.ts";

/** Yields after each request of a dry run over all files. Ends early if the point is gone before or long after a read. */
export async function* listPoint(run: Run, pointId: string): AsyncGenerator<void, void> {
  const { world, points, reads, history, random } = run;
  const names = [...points.filesOf(pointId).keys()].sort();
  for (let from = 0; from < names.length; yield) {
    const [previous, wanted] = [names[from - 1], names.slice(from, from + 5 + random.int(12))];
    const after = previous === undefined ? undefined : parseFileName(previous);
    const response = await reads.revert({ pointId, folder: "", after, through: wanted.at(-1), isDryRun: true });
    if (response === undefined) return;
    if (response.type !== "done") continue;
    const { reverted, unchanged, lost, refused, next } = response.value;
    const found = [...reverted, ...unchanged, ...lost, ...refused.filter((name) => history.isMoveTarget(name))].sort();
    const expected = wanted.filter((name) => next === undefined || name <= next);
    assertCheck("PointsExact", isDeepStrictEqual(found, expected), () => {
      return `a page of point ${pointId} should have ${expected.join()}, but is ${JSON.stringify(response.value)}`;
    });
    from += expected.length;
    world.coverage.count("pages of points read");
  }
}

/** Lists one point after the other. */
export async function* listPoints(run: Run): AsyncGenerator<void, never> {
  for (; ; yield) {
    const { listed } = run.points;
    if (listed.length > 0) yield* listPoint(run, run.random.pick(listed).id);
  }
}

type RevertRun = Omit<Run, "points"> & { readonly points: Pick<Run["points"], "listed" | "filesOf"> };

/** Reverts a file that has changed since some point, after a dry run. Counts as a change of the `FileHistory`. */
export async function revertFile({ world, points, reads, history, random }: RevertRun): Promise<void> {
  const pointId = random.shuffled(points.listed)[0]?.id;
  if (pointId === undefined) return;
  const [changed] = random.shuffled([...points.filesOf(pointId)].filter(([name, sum]) => history.sumOf(name) !== sum));
  if (changed === undefined) return;
  const [name, sha256] = changed;
  const request = { pointId, folder: name, isExact: true };
  const dryRun = await reads.revert({ ...request, isDryRun: true });
  if (dryRun?.type !== "done") return;
  const { destroyed, published, upTo } = dryRun.value;
  const confirmed = { destroyed: new Set(destroyed), published: new Set(published), upTo };
  await history.revert(name, sha256, async () => {
    const response = await reads.revert({ ...request, confirmed, isDryRun: false });
    if (response?.type !== "done") return response;
    const { reverted, unchanged, lost, refused } = response.value;
    if (lost.length > 0 || (refused.length > 0 && history.isMoveTarget(name))) return undefined;
    return reverted.length + unchanged.length > 0 ? response : { type: "lost" };
  });
  const file = world.checks.remotes.files().find((each) => each.name === name);
  if (file?.remote?.location?.sealedId !== undefined) world.coverage.count("files reverted to their old place");
}
