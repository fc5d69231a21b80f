import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { newClientId } from "../../../node/base/ids.ts";
import { applyEntries } from "../../../node/catalog/apply/apply.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { BackupSource } from "../../../node/consensus/snapshot/backup-source.ts";
import { catalogWith, contentOf, rowsOf } from "../../backup/support.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { commandEntry, registerClient } from "../support/node-disk.ts";

/** A backup source on a catalog with `clients` clients. `views` counts the open views of the catalog. */
function sourceOf(clients: number, barrier: () => Promise<void> = async () => {}) {
  const { catalog, meta } = catalogWith(clients);
  const views = { open: 0 };
  const snapshot = async () => {
    views.open += 1;
    const close = async () => void (views.open -= 1);
    return { get: catalog.get.bind(catalog), range: catalog.range.bind(catalog), close };
  };
  return {
    catalog,
    meta,
    views,
    source: new BackupSource({ store: () => ({ snapshot }), barrier, clock: new ManualClock() }),
  };
}

async function piecesOf(source: BackupSource): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for await (const piece of source.read()) pieces.push(piece);
  return Buffer.concat(pieces);
}

test("Backup source: a backup contains the whole catalog, and leaves no view open", async () => {
  const { catalog, source, views } = sourceOf(10);
  const content = await contentOf(await piecesOf(source));
  assert.deepEqual(await rowsOf(content.catalog), await rowsOf(catalog));
  assert.equal(views.open, 0);
});

test("Backup source: a backup includes everything applied by the end of its read barrier", async () => {
  const clientId = newClientId();
  const { catalog, meta, source } = sourceOf(5, async () => {
    const registered = commandEntry(7, registerClient(clientId));
    catalog.write(applyEntries(catalog, meta, [registered]).writes);
  });
  const content = await contentOf(await piecesOf(source));
  assert.equal(readClient(content.catalog, clientId)?.clientId, clientId);
});

test("Backup source: a concurrent backup is refused instead of queued, and abandoning the first allows the next", async () => {
  const { source, views } = sourceOf(10);
  const first = source.read();
  await first.next();
  await assert.rejects(source.read().next(), (error) => hasCode(error, "too-many-requests"));
  await first.return();
  assert.equal(views.open, 0);
  assert.ok((await piecesOf(source)).length > 0);
});

test("Backup source: a backup fails without a majority, and does not block the next attempt", async () => {
  let isAlone = true;
  const { source, views } = sourceOf(1, async () => {
    if (isAlone) throw new DepositoError("no-quorum", "no majority answered");
  });
  await assert.rejects(piecesOf(source), (error) => hasCode(error, "no-quorum"));
  assert.equal(views.open, 0);
  isAlone = false;
  await piecesOf(source);
});

test("Backup source: nobody can confirm a later backup than was read", async () => {
  const { source, meta } = sourceOf(1);
  await piecesOf(source);
  source.confirm(meta.applied.index);
  assert.throws(() => source.confirm(meta.applied.index + 1), { code: "precondition-failed" });
});
