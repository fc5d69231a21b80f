import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { type Clock, systemClock } from "../../../node/base/clock.ts";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { type LogIndex, logIndex, type NodeId, newClientId, newIncarnation, term } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { applyEntries, readMeta } from "../../../node/catalog/apply/apply.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import type { MemberInfo } from "../../../node/catalog/model/types.ts";
import { keyText, levelKey, membersKey } from "../../../node/catalog/tables/keys.ts";
import { type Row, readClient } from "../../../node/catalog/tables/read-rows.ts";
import { encodeLevel } from "../../../node/catalog/tables/row-codec.ts";
import { pullSnapshot, type SnapshotTransfer } from "../../../node/consensus/snapshot/pull-snapshot.ts";
import { SnapshotServer } from "../../../node/consensus/snapshot/snapshot-server.ts";
import type { SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { CatalogStore, OpenedStores } from "../../../node/storage/types.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { until } from "../../support/until.ts";
import { commandEntry, foundingOf, registerClient, temporaryFolder, withDisk } from "../support/node-disk.ts";

const [n2, n3] = ["n2", "n3"] as NodeId[] as [NodeId, NodeId];
const puller = "n4" as NodeId;
const clients = 400; // about 120 KiB of rows: two chunks
const limits = { chunkBytes: 80 << 10, pageRows: 64 };

type ChunkInterceptor = (
  source: NodeId,
  at: SnapshotCursor | undefined,
  realChunk: () => Promise<SnapshotChunk>,
) => Promise<SnapshotChunk>;

/** Sets up a source with a catalog of two chunks and an empty receiver. `intercept` intercepts each chunk request. */
async function withPull(
  scope: TestContext,
  intercept: ChunkInterceptor,
  check: (fixture: {
    readonly pull: (options?: {
      readonly atLeast?: () => LogIndex;
      readonly signal?: AbortSignal;
      readonly self?: Pick<MemberInfo, "id" | "incarnation">;
      readonly clock?: Clock;
    }) => ReturnType<typeof pullSnapshot>;
    readonly requests: string[];
    readonly transfers: readonly SnapshotTransfer[];
    readonly receiver: OpenedStores;
    readonly source: CatalogStore;
    /** Catalog generations on the receiver's disk. */
    readonly catalogs: () => readonly string[];
  }) => Promise<void>,
): Promise<void> {
  const folder = temporaryFolder(scope);
  const founding = foundingOf("n1");
  const [founder] = founding.members as [MemberInfo];
  await withDisk(join(folder, "source"), founding, (source) =>
    withDisk(join(folder, "receiver"), founding, async (receiver) => {
      const entries = Array.from({ length: clients }, (_, at) =>
        commandEntry(at + 2, registerClient(newClientId(), "x".repeat(200))),
      );
      await source.catalog.write(applyEntries(source.catalog, readMeta(source.catalog), entries).writes, {
        sync: false,
      });
      const server = new SnapshotServer({
        store: () => source.catalog,
        term: () => term(7),
        clock: systemClock,
        random: systemRandom,
        limits,
        onChunk: () => undefined,
      });
      const requests: string[] = [];
      const transfers: SnapshotTransfer[] = [];
      const awake = setInterval(() => undefined, 1000);
      await check({
        requests,
        transfers,
        receiver,
        source: source.catalog,
        catalogs: () => readdirSync(join(folder, "receiver")).filter((name) => name.startsWith("catalog")),
        pull: ({
          atLeast: minIndex = () => logIndex(1),
          signal = new AbortController().signal,
          self = founder,
          clock,
        } = {}) =>
          pullSnapshot({
            self,
            peers: {
              snapshotChunk: (from, at) => {
                requests.push(`${from} ${at === undefined ? "begin" : "on"}`);
                return intercept(from, at, () => server.chunk(puller, at));
              },
            },
            sources: () => [n2, n3],
            createInstaller: () => receiver.installCatalog(),
            minIndex,
            clock: clock ?? systemClock,
            logger: silentLogger,
            signal,
            onTransfer: (transfer) => transfers.push(transfer),
          }),
      }).finally(() => clearInterval(awake));
      await server.close();
    }),
  );
}

function unreachable(): DepositoError {
  return new DepositoError("peer-unreachable", "gone");
}

describe("pulling a snapshot", () => {
  test("the chunks of one source reproduce its catalog, which is not visible until it is complete", async (t) => {
    await withPull(
      t,
      (_from, _at, realChunk) => realChunk(),
      async ({ pull, requests, receiver, source }) => {
        const pulled = await pull({ atLeast: () => logIndex(clients + 1) });
        assert.deepEqual(requests, ["n2 begin", "n2 on"]);
        assert.equal(receiver.catalog && readMeta(receiver.catalog).applied.index, 1);
        const catalog = await pulled.complete();
        assert.deepEqual(readMeta(catalog), readMeta(source));
        assert.deepEqual(pulled.meta, readMeta(source));
        const bounds = { from: Buffer.of(0), before: Buffer.of(0xff), limit: 100_000 };
        assert.deepEqual(await catalog.range(bounds), await source.range(bounds));
      },
    );
  });

  test("a source that does not list this incarnation of the node is skipped, because it may lag behind", async (t) => {
    await withPull(
      t,
      (_from, _at, realChunk) => realChunk(),
      async ({ pull, requests, catalogs }) => {
        const stop = new AbortController();
        const waiting = pull({ self: { id: n3, incarnation: newIncarnation() }, signal: stop.signal });
        await until("the pull has been retried", () => requests.length > 2);
        stop.abort(new Error("enough"));
        await assert.rejects(waiting, /enough/);
        assert.deepEqual(requests.slice(0, 3), ["n2 begin", "n3 begin", "n2 begin"]);
        assert.deepEqual(catalogs(), ["catalog-1"]);
      },
    );
  });

  test("a node that is too old for the cluster fails immediately and keeps its catalog", async (t) => {
    const isOf = (row: Row, key: Uint8Array) => keyText(row.key) === keyText(key);
    const ofNextRelease = (row: Row): Row => {
      if (isOf(row, levelKey)) return { ...row, value: encodeLevel(currentLevel + 1) };
      return isOf(row, membersKey) ? { ...row, value: Buffer.from("another form") } : row;
    };
    await withPull(
      t,
      async (from, _at, realChunk) => {
        assert.equal(from, n2, "no other source should be queried");
        const chunk = await realChunk();
        return { ...chunk, rows: chunk.rows.map(ofNextRelease) };
      },
      async ({ pull, catalogs }) => {
        const before = catalogs();
        await assert.rejects(pull(), (error) => hasCode(error, "data-directory-foreign"));
        assert.deepEqual(catalogs(), before);
      },
    );
  });

  test("an interrupted transfer resumes at the same position, with the same source", async (t) => {
    let breaks = 0;
    await withPull(
      t,
      async (_from, at, realChunk) => {
        if (at !== undefined && breaks++ < 2) throw unreachable();
        return realChunk();
      },
      async ({ pull, requests }) => {
        await (await pull()).cancel();
        assert.deepEqual(requests, ["n2 begin", "n2 on", "n2 on", "n2 on"]);
      },
    );
  });

  test("a source that is unreachable for a few seconds is waited for", async (t) => {
    const clock = new AutoAdvancingClock();
    let brokeMs: number | undefined;
    await withPull(
      t,
      async (_from, at, realChunk) => {
        if (at === undefined) return realChunk();
        brokeMs ??= clock.monotonicMs();
        if (clock.monotonicMs() - brokeMs < 5000) throw unreachable();
        return realChunk();
      },
      async ({ pull, requests }) => {
        await (await pull({ clock })).cancel();
        assert.deepEqual([requests[0], ...new Set(requests.slice(1))], ["n2 begin", "n2 on"]);
      },
    );
  });

  test("if the required index grows during a transfer, a newer snapshot replaces the outdated one", async (t) => {
    let needed = logIndex(2);
    await withPull(
      t,
      async (from, at, realChunk) => {
        const chunk = await realChunk();
        if (from === n2 && at !== undefined) needed = logIndex(clients + 1);
        return from === n2 ? { ...chunk, applied: logIndex(clients) } : chunk;
      },
      async ({ pull, requests, transfers }) => {
        await (await pull({ atLeast: () => needed })).cancel();
        assert.deepEqual(requests, ["n2 begin", "n2 on", "n3 begin", "n3 on", "n3 on"]);
        assert.deepEqual(
          transfers.map(({ result, sizeBytes }) => [result, sizeBytes > limits.chunkBytes]),
          [
            ["failed", true],
            ["complete", false], // only the remaining rows
          ],
        );
      },
    );
  });

  test("a source that stays down is replaced by another, which continues the same partial catalog", async (t) => {
    await withPull(
      t,
      async (from, at, realChunk) => {
        if (from === n2 && at !== undefined) throw unreachable();
        return realChunk();
      },
      async ({ pull, requests, catalogs }) => {
        const pulled = await pull({ clock: new AutoAdvancingClock() });
        assert.deepEqual(requests.slice(-3), ["n3 begin", "n3 on", "n3 on"]);
        assert.equal(catalogs().length, 2, "the current one, and the pulled one");
        await pulled.cancel();
        assert.equal(catalogs().length, 1);
      },
    );
  });

  test("nothing is created on disk while no source responds", async (t) => {
    let failures = 0;
    await withPull(
      t,
      async (_from, _at, realChunk) => {
        if (failures++ < 3) throw unreachable();
        return realChunk();
      },
      async ({ pull, requests, receiver }) => {
        const installCatalog = t.mock.method(receiver, "installCatalog");
        await (await pull()).cancel();
        assert.deepEqual(
          [requests.slice(0, 4), installCatalog.mock.callCount()],
          [["n2 begin", "n3 begin", "n2 begin", "n3 begin"], 1],
        );
      },
    );
  });

  const wrong: readonly (readonly [string, (chunk: SnapshotChunk) => SnapshotChunk])[] = [
    [
      "a row does not match the digest",
      (chunk) => ({
        ...chunk,
        rows: chunk.rows.map((row, at) =>
          at === 0 ? { ...row, value: Buffer.concat([row.value, Buffer.of(0)]) } : row,
        ),
      }),
    ],
    ["a row is missing", (chunk) => ({ ...chunk, rows: chunk.rows.slice(1) })],
    ["the meta row is missing", (chunk) => (chunk.last ? { ...chunk, rows: chunk.rows.slice(0, -1) } : chunk)],
    [
      "the source started another snapshot during the transfer",
      (chunk) => (chunk.last ? { ...chunk, session: "another" } : chunk),
    ],
    ["a chunk other than the last is empty", (chunk) => ({ ...chunk, rows: [], last: false })],
  ];
  for (const [what, change] of wrong)
    test(`a bad snapshot is refused and pulled from another source: ${what}`, async (t) => {
      await withPull(
        t,
        async (from, _at, realChunk) => (from === n2 ? change(await realChunk()) : realChunk()),
        async ({ pull, requests, source }) => {
          const pulled = await pull();
          assert.ok(requests.includes("n3 begin"));
          assert.deepEqual(readMeta(await pulled.complete()), readMeta(source));
        },
      );
    });

  test("a snapshot older than the required index is refused at its first chunk", async (t) => {
    const stop = new AbortController();
    await withPull(
      t,
      async (from, at, realChunk) => {
        if (from === n3 && at === undefined) stop.abort(new Error("enough"));
        return realChunk();
      },
      async ({ pull, requests, catalogs }) => {
        await assert.rejects(pull({ atLeast: () => logIndex(clients + 2), signal: stop.signal }), /enough/);
        assert.deepEqual(requests, ["n2 begin", "n3 begin"]);
        assert.equal(catalogs().length, 1);
      },
    );
  });

  test("an abort stops the pull immediately, even if the source never responds, and leaves nothing on disk", async (t) => {
    const stop = new AbortController();
    await withPull(
      t,
      async (_from, at, realChunk) => {
        if (at === undefined) return realChunk();
        setImmediate(() => stop.abort(new DepositoError("no-quorum", "stopping")));
        return new Promise<never>(() => undefined);
      },
      async ({ pull, catalogs }) => {
        await assert.rejects(pull({ signal: stop.signal }), (error) => hasCode(error, "no-quorum"));
        assert.equal(catalogs().length, 1);
      },
    );
  });

  test("a failed write to the local disk is not retried", async (t) => {
    await withPull(
      t,
      (_from, _at, realChunk) => realChunk(),
      async ({ pull, receiver, requests }) => {
        t.mock.method(receiver, "installCatalog", async () => ({
          write: () => Promise.reject(new DepositoError("storage-failed", "no space left")),
          complete: () => Promise.reject(new Error("not reached")),
          cancel: async () => undefined,
        }));
        await assert.rejects(pull(), (error) => hasCode(error, "storage-failed"));
        assert.deepEqual(requests, ["n2 begin"]);
      },
    );
  });

  test("a client registered on the source exists in the pulled catalog", async (t) => {
    await withPull(
      t,
      (_from, _at, realChunk) => realChunk(),
      async ({ pull, source }) => {
        const clientId = newClientId();
        const entry = commandEntry(clients + 2, registerClient(clientId));
        await source.write(applyEntries(source, readMeta(source), [entry]).writes, { sync: false });
        const catalog = await (await pull()).complete();
        assert.equal(readClient(catalog, clientId)?.label, "a client");
      },
    );
  });
});
