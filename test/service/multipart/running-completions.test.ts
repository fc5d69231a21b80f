import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import { RunningCompletions } from "../../../node/service/multipart/running-completions.ts";

test("Completions: a waiter is told the running attempt's blob, and leaves alone when its client disconnects", async () => {
  const completions = new RunningCompletions();
  const work = Promise.withResolvers<string>();
  const first = completions.runOrWait({ identity: "same", blobId: "first" as BlobId }, () => work.promise);
  const told: BlobId[] = [];
  const retry = { identity: "same", blobId: "retry" as BlobId, onAttempt: (id: BlobId) => void told.push(id) };
  const listeners = new Set<() => void>();
  const onAbort = (listener: () => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const leaving = completions.runOrWait({ ...retry, onAbort }, async () => "again");
  const staying = completions.runOrWait(retry, async () => "again");

  for (const disconnect of listeners) disconnect();

  await assert.rejects(leaving, { code: "upload-aborted" });
  work.resolve("stored");
  assert.deepEqual([await first, await staying, told, listeners.size], ["stored", undefined, ["first", "first"], 0]);
});
