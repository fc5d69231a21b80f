/** An in-process cluster whose folder `far/` has a replica on an in-memory remote, and whose first node leads. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import type { RemoteRecord, RemoteSettings, RemoteTotals } from "../../../../node/catalog/model/remote-types.ts";
import type { FileRecord } from "../../../../node/catalog/model/types.ts";
import { isRun } from "../../../../node/catalog/remotes/backups.ts";
import { readObject, readRemote, readRemoteTotals } from "../../../../node/catalog/remotes/read-remotes.ts";
import { idInKey } from "../../../../node/maintenance/remote/unknown.ts";
import type { RemoteTuning } from "../../../../node/maintenance/remote-tuning.ts";
import { MemoryRemote, type RemoteCall } from "../../../remote/support/memory-remote.ts";
import { createTestRemotes } from "../../../remote/support/test-remotes.ts";
import {
  collect,
  InProcessCluster,
  type InProcessClusterOptions,
  noPreconditions,
  someBytes,
} from "../../../support/in-process-cluster.ts";

export const partBytes = 64 * 1024;
/** The request that removes a remote with its objects. */
export const emptying = { deletesObjects: true, consent: "all" } as const;
export const { signal } = new AbortController();
export const offsite = {
  name: "offsite",
  url: "http://store.test",
  bucket: "bucket",
  prefix: "",
  credentials: { accessKeyId: "the-key-id", secretAccessKey: "the-secret" },
};

interface Options extends Partial<InProcessClusterOptions> {
  readonly settings?: Partial<RemoteSettings>;
  readonly store?: MemoryRemote;
}

const quick: Partial<RemoteTuning> = { partBytes, maxRetryMs: 2000, scanEveryMs: 1000, readerGraceMs: 2000 };

export type RemoteCluster = Awaited<ReturnType<typeof startWithRemote>>;

export async function startWithRemote(t: TestContext, given: Options = {}) {
  const { settings, remoteTuning, store = new MemoryRemote({ minPartBytes: partBytes }), ...options } = given;
  const cluster = await InProcessCluster.start(
    {
      nodes: 2,
      reconciling: true,
      remoteStore: (address) => (address.bucket === offsite.bucket ? store : cluster.remote),
      remoteTuning: { ...quick, ...remoteTuning },
      ...options,
    },
    t,
  );
  const { service, replication } = cluster.node(0);
  const { catalog } = replication;
  /** Undefined stops the jobs. */
  const lead = (at: number | undefined): void => {
    for (const node of cluster.nodes) node.replication.setLeader(at === undefined ? at : cluster.node(at).id);
  };
  lead(undefined);
  const { id } = (await service.remotes.add({ ...offsite, settings: { backupEveryMs: 0, ...settings } })).record;
  await service.rules.set(cluster.grant, "far/", { remote: id });
  store.calls.length = 0;
  lead(0);
  await cluster.until(
    () => store.calls.some(({ method }) => method === "listUploads"),
    "the leader has taken an inventory",
  );
  const totals = (): RemoteTotals => readRemoteTotals(catalog, id);
  const record = (): RemoteRecord | undefined => readRemote(catalog, id);
  const contents = new Map<string, Buffer>();

  /** Decrypts the replica that the catalog lists on the remote, without any node's help. */
  const readBack = async ({ remote, blob }: FileRecord): Promise<Buffer> => {
    assert.equal(remote?.state, "present");
    const opened = await createTestRemotes({ connect: async () => store }).open(record() ?? assert.fail("no remote"));
    const { keyNumber } = readObject(catalog, id, remote.location.objectId) ?? assert.fail("no object");
    return await collect(opened.readBlob(remote.location, keyNumber, blob, undefined, signal));
  };
  const keysUnderData = (ofRuns: boolean) =>
    [...store.objects.keys()].filter((key) => {
      const objectId = idInKey("data/", key);
      const object = objectId && readObject(catalog, id, objectId);
      return key.startsWith("data/") && (object !== undefined && isRun(object)) === ofRuns;
    });
  return {
    cluster,
    store,
    service,
    replication,
    id,
    lead,
    totals,
    record,
    /** Deposits random bytes. The jobs are timed by the cluster's clock, so they do nothing until it advances. */
    put: async (name: string, sizeBytes: number): Promise<FileRecord> => {
      const bytes = someBytes(sizeBytes);
      contents.set(name, bytes);
      await cluster.deposit(0, name, bytes);
      return await cluster.record(0, name);
    },
    remove: async (name: string): Promise<void> => {
      contents.delete(name);
      await service.remove(parseFileName(name), { grant: cluster.grant, ...noPreconditions });
    },
    untilUploaded: (): Promise<void> => cluster.until(() => totals().missingFiles === 0, "everything is uploaded"),
    /** Lets at least `durationMs` pass on the cluster's clock. */
    pass: (durationMs: number): Promise<void> => {
      const endMs = cluster.clock.monotonicMs() + durationMs;
      return cluster.until(() => cluster.clock.monotonicMs() >= endMs, "time passes");
    },
    assertOnRemote: async (): Promise<void> => {
      for (const [name, bytes] of contents)
        assert.ok(bytes.equals(await readBack(await cluster.record(0, name))), name);
    },
    assertReadable: async (): Promise<void> => {
      for (const [name, bytes] of contents) assert.ok(bytes.equals(await cluster.retrieve(0, name)), name);
    },
    /** The objects with blobs, and unknown ones. */
    dataKeys: (): readonly string[] => keysUnderData(false),
    runKeys: (): readonly string[] => keysUnderData(true),
    count: (method: RemoteCall["method"]): number =>
      store.calls.filter((call) => call.method === method && call.key.startsWith("data/")).length,
  };
}
