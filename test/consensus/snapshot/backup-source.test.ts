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

/** The backups of one node, whose catalog has so many clients, and how many views of it are open. */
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

test("Backup source: what is read is the whole catalog, and no view of it stays open", async () => {
  const { catalog, source, views } = sourceOf(10);
  const content = await contentOf(await piecesOf(source));
  assert.deepEqual(await rowsOf(content.catalog), await rowsOf(catalog));
  assert.equal(views.open, 0);
});

test("Backup source: it has what was applied by the end of its barrier", async () => {
  const clientId = newClientId();
  const { catalog, meta, source } = sourceOf(5, async () => {
    const registered = commandEntry(7, registerClient(clientId));
    catalog.write(applyEntries(catalog, meta, [registered]).writes);
  });
  const content = await contentOf(await piecesOf(source));
  assert.equal(readClient(content.catalog, clientId)?.clientId, clientId);
});

test("Backup source: a second one does not wait, it is refused; one given up in the middle makes room", async () => {
  const { source, views } = sourceOf(10);
  const first = source.read();
  await first.next();
  await assert.rejects(source.read().next(), (error) => hasCode(error, "too-many-requests"));
  await first.return();
  assert.equal(views.open, 0);
  assert.ok((await piecesOf(source)).length > 0);
});

test("Backup source: without a majority there is no backup, and the next attempt is free to come", async () => {
  let isAlone = true;
  const { source, views } = sourceOf(1, async () => {
    if (isAlone) throw new DepositoError("no-quorum", "no majority answered");
  });
  await assert.rejects(piecesOf(source), (error) => hasCode(error, "no-quorum"));
  assert.equal(views.open, 0);
  isAlone = false;
  await piecesOf(source);
});
