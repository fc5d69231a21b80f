/** Tests the order, concurrency, cancellation and memory budget of the console's thumbnails. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settled } from "node:timers/promises";
import { ThumbnailStore } from "../../console/state/files/thumbnail-store.ts";

const thumbnail = new Blob([new Uint8Array(100_000)]);

/** A store with room for two thumbnails, whose jobs the test ends. Each letter is a file. */
function newStore() {
  const jobs: (PromiseWithResolvers<Blob | undefined> & { etag: string; signal: AbortSignal })[] = [];
  const store = new ThumbnailStore<{ etag: string }>({
    concurrency: 2,
    budgetBytes: 250_000,
    make: ({ etag }, signal) => {
      const job = { etag, signal, ...Promise.withResolvers<Blob | undefined>() };
      jobs.push(job);
      return job.promise;
    },
  });
  const files = (etags: string) => etags.split("").map((etag) => ({ etag }));
  return {
    store,
    want: (etags: string) => store.want(files(etags)),
    started: () => jobs.map(({ etag }) => etag).join(""),
    cancelled: () => jobs.flatMap(({ etag, signal }) => (signal.aborted ? [etag] : [])).join(""),
    ready: () =>
      files("abcdef")
        .flatMap((file) => (store.get(file) === undefined ? [] : [file.etag]))
        .join(""),
    end: async (etag: string, result: Blob | Error | "none" = thumbnail) => {
      const job = jobs.findLast((each) => each.etag === etag);
      if (result instanceof Error) job?.reject(result);
      else job?.resolve(result === "none" ? undefined : result);
      await settled();
    },
  };
}

test("Console: thumbnails are made in order, two at a time, and once for equal files", async () => {
  const { want, started, ready, end } = newStore();
  want("aabcd");
  assert.equal(started(), "ab");
  await end("b");
  want("abcd");
  assert.deepEqual([started(), ready()], ["abc", "b"]);
});

test("Console: a thumbnail that scrolls away is cancelled, and is made again when it returns", async () => {
  const { want, started, cancelled, ready, end } = newStore();
  want("abc");
  want("de");
  assert.deepEqual([started(), cancelled()], ["ab", "ab"], "cancelled jobs count until they end");
  want("ad");
  await end("a", "none");
  await end("a");
  assert.deepEqual([started(), ready()], ["abad", "a"]);
});

test("Console: a failed download is tried again later, but a file that is no picture is not", async () => {
  const { want, started, end } = newStore();
  want("ab");
  await end("a", new Error("no node responds"));
  await end("b", "none");
  assert.equal(started(), "ab");
  want("ab");
  assert.equal(started(), "aba");
});

test("Console: past the budget, the thumbnail that was in view longest ago is released", async () => {
  const { store, want, ready, end } = newStore();
  want("ab");
  await end("a");
  await end("b");
  assert.equal(store.get({ etag: "b" }), thumbnail);
  want("ac");
  await end("c");
  assert.equal(ready(), "ac");
});

test("Console: clearing also drops the thumbnails that are being made", async () => {
  const { store, want, started, ready, end } = newStore();
  want("abcd");
  await end("a");
  store.clear();
  await end("b");
  assert.deepEqual([started(), ready()], ["abc", ""]);
});
