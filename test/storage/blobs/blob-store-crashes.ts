/** Crash tests for a blob store: a child process writes until it is killed, and the parent checks what survived. */

import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { after, before, describe, test } from "node:test";
import type { BlobInfo } from "../../../node/catalog/model/types.ts";
import type { BlobStore } from "../../../node/storage/types.ts";
import { blobOf, readBack, rejectsWith, stream, temporaryFolder } from "./builders.ts";

/** How to run a store in a process that can be killed. */
export interface CrashOptions {
  /** A module that opens a store at `argv[2]` as boot `argv[3]` and passes it to `depositUntilKilled`. */
  readonly child: URL;
  open(dataDir: string, boots: number): Promise<BlobStore>;
}

/** A message from the child to its parent, sent after the store has acknowledged an operation. */
interface Ack {
  readonly info: BlobInfo;
  /** `passing`: stored, but possibly removed before the kill. */
  readonly state: "kept" | "passing" | "removed";
}

/** Stores, streams and removes blobs forever, and reports each acknowledgement to the parent. */
export async function depositUntilKilled(store: BlobStore): Promise<never> {
  const sendAck = (ack: Ack) => process.send?.(ack);
  const runWriter = async (sizes: readonly number[], isBatched: boolean): Promise<never> => {
    for (;;) {
      const blobs = sizes.map((size) => blobOf(size));
      if (isBatched) await store.store(blobs);
      else for (const blob of blobs) await stream(store, blob, 50_000);
      for (const [at, { info }] of blobs.entries()) sendAck({ info, state: at === 0 ? "passing" : "kept" });
      const [first] = blobs;
      if (first === undefined) continue;
      await store.remove([first.info.blobId]);
      sendAck({ info: first.info, state: "removed" });
    }
  };
  return await Promise.race([
    runWriter([0, 100, 1000, 65_536, 70_000], true),
    runWriter([10, 300_000, 1_500_000], false),
  ]);
}

/** Tests the guarantees that hold after a `kill -9` at any point. */
export function describeCrashes({ child, open }: CrashOptions): void {
  describe("killed while writing", () => {
    let folder: Awaited<ReturnType<typeof temporaryFolder>>;
    let running: ChildProcess | undefined;
    before(async () => {
      folder = await temporaryFolder();
    });
    after(async () => {
      running?.kill("SIGKILL");
      await folder.remove();
    });

    test("after kill -9, acknowledged blobs are intact, removed blobs are gone, and no blob is partial", async () => {
      const acked = new Map<string, Ack>();
      for (const [round, acksBeforeKill] of [40, 13, 71].entries()) {
        running = fork(child, [folder.path, String(round * 2 + 1)], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
        const exited = once(running, "exit");
        let acks = 0;
        running.on("message", (ack: Ack) => {
          acked.set(ack.info.blobId, ack);
          acks += 1;
          if (acks === acksBeforeKill) running?.kill("SIGKILL");
        });
        assert.deepEqual(await exited, [null, "SIGKILL"]);
        const store = await open(folder.path, round * 2 + 2);
        await checkAfterCrash(store, [...acked.values()]);
        await store.close();
      }
    });
  });
}

async function checkAfterCrash(store: BlobStore, acked: readonly Ack[]): Promise<void> {
  const listed = await store.list(undefined, 1_000_000);
  // Blobs that were stored but not yet reported must be intact too.
  for (const blob of listed) assert.equal(blobOf(await readBack(store, blob.blobId)).info.sha256, blob.sha256);
  const ids = new Set(listed.map(({ blobId }) => blobId));
  for (const { info, state } of acked) {
    if (state === "kept") assert.ok(ids.has(info.blobId), `blob ${info.blobId} was acknowledged and is gone`);
    if (state === "removed") await rejectsWith("blob-not-found", store.open(info.blobId));
  }
}
