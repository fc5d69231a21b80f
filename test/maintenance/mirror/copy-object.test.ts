import assert from "node:assert/strict";
import { test } from "node:test";
import type { RemoteObject } from "../../../node/catalog/model/remote-types.ts";
import type { RemoteContext } from "../../../node/maintenance/remote/context.ts";
import { copyBlobs, readerOf } from "../../../node/maintenance/remote/copy-object.ts";
import type { OpenRemote } from "../../../node/remote/open-remote.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { someBytes } from "../../support/in-process-cluster.ts";
import { partBytes, signal } from "../remote/support/remote-cluster.ts";

test("Copying: a large object whose blobs no backup names goes in parts, and is never in memory whole", async () => {
  const [from, to] = [new MemoryRemote(), new MemoryRemote({ minPartBytes: partBytes })];
  const bytes = Buffer.from(someBytes(3 * partBytes + 1));
  from.objects.set("data/large", bytes);
  const context = { signal, tuning: { partBytes }, pace: async () => undefined } as unknown as RemoteContext;
  const open = (store: MemoryRemote) => ({ store, findDamageIn: async () => [] }) as unknown as OpenRemote;
  const transfer = { context, sources: [readerOf(context, async () => open(from))], target: open(to) };

  await copyBlobs(transfer, { objectId: "large", sizeBytes: bytes.length } as RemoteObject, [], () => false);

  assert.equal(to.calls.filter(({ method }) => method === "putPart").length, 4);
  assert.deepEqual(to.objects.get("data/large"), bytes);
});
