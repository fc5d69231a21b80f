import assert from "node:assert/strict";
import { test } from "node:test";
import { newClientId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { SealedCursors, type SealedCursorsOptions } from "../../../node/service/access/sealed-cursors.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const cursor = { clientId: newClientId(), name: parseFileName("taxes/2026 #1.pdf") };

function cursorsWith(more: Partial<SealedCursorsOptions> = {}): SealedCursors {
  const secrets = { secret: "the secret of the cluster", clusterId: "this group" };
  return new SealedCursors({ ...secrets, random: systemRandom, ...more });
}

test("Sealed cursors: every node of the cluster opens a cursor, even during a secret rotation, and other clusters do not", async () => {
  const sealed = await cursorsWith().seal(cursor);
  assert.deepEqual(await cursorsWith().open(sealed), cursor);
  const next = { secret: "the next secret of the cluster", otherSecret: "the secret of the cluster" };
  assert.deepEqual(await cursorsWith(next).open(sealed), cursor);
  await assert.rejects(cursorsWith({ clusterId: "another group" }).open(sealed), { code: "invalid-query" });
});
