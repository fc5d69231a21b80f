/** Damages bytes that no present file needs, and compares what `remote verify` says with what can still be read. */

import type { FileRecord } from "../../../node/catalog/model/types.ts";
import type { VerifiedPage } from "../../../node/maintenance/remote/verify-remote.ts";
import { backupKey } from "../../../node/remote/backups/backup-object.ts";
import { sealedSize } from "../../../node/remote/format/sealed-blob.ts";
import { dataKey } from "../../../node/remote/layout.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import type { Run } from "./point-checks.ts";
import { isReadable } from "./restore-point.ts";

/** Well below the number of damaged objects from which a point keeps its mark for good. */
const maxDamagedObjects = 10;
const never = new AbortController().signal;

/** Files must not change meanwhile. The damage is undone in the end, as if an operator had a copy of the bucket. */
export async function damageHistory(run: Run): Promise<void> {
  const originals = damageObjects(run);
  await compareCheck(run);
  for (const [key, bytes] of originals) if (!run.bucket.isLate(key)) run.bucket.tamper(key, bytes);
  await compareCheck(run);
}

function placeOf({ remote, blob }: FileRecord) {
  const { objectId = "", offset = 0 } = remote?.location ?? {};
  const key = dataKey(objectId);
  return { key, offset, end: offset + sealedSize(blob.sizeBytes), id: `${key}@${offset}` };
}

/** Returns the objects as they were. Bytes that only a thinned point has needed are hit too, which is no damage. */
function damageObjects({ world, bucket, points, random }: Run): ReadonlyMap<string, Buffer> {
  const live = world.checks.remotes.files().map(placeOf);
  const deadIn = (files: readonly FileRecord[]) =>
    random.shuffled([...new Map(files.map(placeOf).map((place) => [place.id, place])).values()]).filter((place) => {
      return bucket.memory.objects.has(place.key) && live.every(({ id }) => id !== place.id);
    });
  const needed = points.listed.flatMap(({ id }) => points.recordsOf(id));
  const isInUse = ({ key }: { readonly key: string }) => live.some((place) => place.key === key);
  const kinds = [
    deadIn(needed).filter(isInUse),
    deadIn(needed).filter((place) => !isInUse(place)),
    // Such a place has had several blobs.
    deadIn(needed.filter(({ remote }) => remote?.location?.sealedId !== undefined)),
    deadIn(points.allRecords),
  ];
  const originals = new Map<string, Buffer>();
  const count = 1 + random.int(maxDamagedObjects);
  for (let turn = 0; turn < count; turn++) {
    const place = kinds[turn % kinds.length]?.pop();
    const bytes = place && bucket.memory.objects.get(place.key);
    if (place === undefined || bytes === undefined || originals.has(place.key)) continue;
    const { key, offset, end } = place;
    originals.set(key, bytes);
    const at = offset + random.int(end - offset);
    const mayCut = live.every((each) => each.key !== key || each.end <= offset);
    if (mayCut && random.happens(0.5)) bucket.tamper(key, bytes.subarray(0, isInUse(place) ? at : 0));
    else bucket.tamper(key, bucket.flipped(key, at));
    world.coverage.count(isInUse(place) ? "dead parts of packs damaged" : "dead objects damaged");
  }
  return originals;
}

async function verify({ world, bucket, random }: Run): Promise<readonly VerifiedPage[]> {
  const pages: VerifiedPage[] = [];
  const nextPage = () =>
    callNode(world, random.pick(world.nodes).id, ({ remotes }) =>
      remotes.verify(bucket.name, pages.at(-1)?.next, never),
    );
  do pages.push(await retryUntilDone(world, "the remote is verified", nextPage));
  while (pages.at(-1)?.next !== undefined);
  return pages;
}

async function compareCheck(run: Run): Promise<void> {
  const { world, bucket, points, secrets } = run;
  const pages = await verify(run);
  await points.verifyNew();
  const listed = points.listed.filter(({ id }) => !bucket.isLate(backupKey(id)));
  const amongListed = (backups: readonly { readonly id: string }[]) =>
    backups.map(({ id }) => id).filter((id) => listed.some((point) => point.id === id));

  const store = bucket.frozen();
  const readable = new Map<string, boolean>();
  const lost: { readonly id: string; readonly name: string }[] = [];
  for (const { id } of listed)
    for (const file of points.recordsOf(id)) {
      const blobAtPlace = `${file.blob.blobId} ${placeOf(file).id}`;
      if (!readable.has(blobAtPlace)) readable.set(blobAtPlace, await isReadable(store, secrets, file));
      if (!readable.get(blobAtPlace)) lost.push({ id, name: file.name });
    }

  const losses = pages.flatMap((page) => page.losses);
  const named = losses.flatMap(({ name, backups }) => {
    // The name is that in the newest backup. Earlier ones may have the same bytes under another.
    const file = points.recordsOf(backups.at(-1)?.id ?? "").find((each) => each.name === name);
    return amongListed(backups).map((id) => {
      const same = file && points.recordsOf(id).find((each) => placeOf(each).id === placeOf(file).id);
      return `${same?.name ?? name} of ${id}`;
    });
  });
  const isPassed = pages.every((page) => page.damagedFiles + page.damagedBackups + page.lostFiles === 0);
  const lostFiles = lost.map(({ id, name }) => `${name} of ${id}`);
  assertCheck("CheckIsTrue", !isPassed || lost.length === 0, () => `a check passes without ${lostFiles.join()}`);
  assertCheck("CheckIsTrue", isPassed || losses.length > 0, () => "a check fails, but names no file");
  assertSame("a check names the files", named, lostFiles);
  assertSame("a check names the points", amongListed(pages.flatMap((page) => page.damagedPoints)), amongListed(lost));
  assertSame("a check marks the points", amongListed(listed.filter(({ hasDamage }) => hasDamage)), amongListed(lost));
  if (isPassed) await points.verifyAll();
  world.coverage.count(isPassed ? "checks of the history passed" : "checks of the history failed");
}

function assertSame(what: string, reported: readonly string[], lost: readonly string[]): void {
  const [wrong, missed] = [
    reported.filter((each) => !lost.includes(each)),
    lost.filter((each) => !reported.includes(each)),
  ];
  assertCheck("CheckIsTrue", wrong.length + missed.length === 0, () => {
    return `${what} [${wrong.join()}], which restore, but not [${missed.join()}], which do not`;
  });
}
