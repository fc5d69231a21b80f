/**
 * A client that deposits, copies, moves and reverts encrypted files beside plain ones, which it has the leader's job
 * encrypt. Whatever it reads must be what
 * it deposited, and content that it only ever asked to have encrypted must be on no disk.
 */

import { hasCode } from "../../../node/base/errors.ts";
import type { Version } from "../../../node/base/ids.ts";
import { copyTransient } from "../../../node/base/transient-buffers.ts";
import { type FileName, originalName, parseFileName } from "../../../node/catalog/model/names.ts";
import { sizeOf } from "../../../node/catalog/model/seal.ts";
import { type FileRecord, type SealKind, sealKinds } from "../../../node/catalog/model/types.ts";
import { shownSha256 } from "../../../node/encryption/digests.ts";
import { FileKey } from "../../../node/encryption/file-key.ts";
import { maxBufferedBodyBytes } from "../../../node/service/deposit/body-reader.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import type { Retrieval } from "../../../node/service/types.ts";
import { sha256Of } from "../../support/sha256.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { bytesOf, type CallResult } from "./call-node.ts";
import { runRemoteRule } from "./remote-operator.ts";
import { noPreconditions, SimulatedClient, singleChunk } from "./simulated-client.ts";

/** A rule always encrypts the files of the first folder, and comes and goes in the second. */
const [ruledFolder, freeFolder] = ["ruled/", "free/"];
const names = [ruledFolder, freeFolder].flatMap((folder) => ["a", "b"].map((name) => parseFileName(folder + name)));
/** Every value that is never deposited plain starts with it. */
const marker = "secret-value";
const customerKey = new FileKey(Buffer.alloc(32, 7));
const edgeSizes = [0, maxBufferedBodyBytes, maxBufferedBodyBytes + 1, 140_000];
const never = new AbortController().signal;
const pollIntervalMs = 200;
const expectedErrors = [
  "no-quorum",
  "file-not-found",
  "file-lost",
  "not-enough-nodes",
  "not-enough-space",
  "too-many-requests",
  "precondition-failed",
  // A node that is behind does not know the cluster's key yet.
  "encryption-key-missing",
];

export class EncryptingClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  /** Every content that was sent, by each SHA-256 that a record may show for it. */
  readonly #contents = new Map<string, Buffer>();
  /** The content of each version that a response has shown. */
  readonly #versions = new Map<
    string,
    { readonly name: FileName; readonly version: Version; readonly bytes: Buffer; readonly updatedAt: number }
  >();
  #client: SimulatedClient | undefined;

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "encrypting client");
  }

  async run(isDone: () => boolean): Promise<void> {
    const { timeline } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isDone);
    if (client === undefined) return;
    // The cluster refuses the rule until every node has been upgraded, and it has its key.
    const setRules = () =>
      client.call(async ({ rules }, grant) => {
        await rules.set(grant, "", { restorableMs: 1e12 });
        await rules.set(grant, ruledFolder, { encryption: "s3" });
      });
    while (!isDone() && (await setRules()).type !== "done") await timeline.sleep(pollIntervalMs);
    if (isDone()) return;
    this.#client = client;
    const work = async (maxPauseMs: number, send: () => Promise<CallResult<unknown>>) => {
      for (; !isDone(); await timeline.sleep(random.between(10, maxPauseMs))) {
        const response = await send();
        if (random.happens(0.1)) this.#searchDisks();
        if (response.type !== "failed") continue;
        const { code, message } = response.error;
        assertCheck(
          "Contract",
          expectedErrors.includes(code),
          () => `an encrypted file fails with ${code}: ${message}`,
        );
      }
    };
    await Promise.all([
      // A call may hang for seconds, so several are in flight.
      ...names.map(() => work(400, () => this.#useFile(client, random.pick(names)))),
      work(2500, () => setFreeRule(client, random.happens(0.5))),
      runRemoteRule(this.#world, client, isDone),
    ]);
  }

  /** Call this after the faults have healed. Every version of which an intact copy exists must be readable. */
  async verify(): Promise<void> {
    const client = this.#client;
    if (client === undefined) return;
    const world = this.#world;
    // The job needs every replica that a file asks for.
    if (!world.hasDamage) await encryptExisting(world, client);
    for (const { name, version } of new Map(this.#versions).values()) {
      const read = async (service: Service, grant: Grant) => {
        const retrieval = await service.versions.retrieve(grant, { name, version }).catch((error: unknown) => {
          // It was moved, reverted or evicted.
          if (!hasCode(error, "file-not-found")) throw error;
        });
        if (retrieval === undefined) return;
        if (world.checks.copies.exists(retrieval.record.blob.blobId)) await this.#read(service, retrieval, true);
        else assertCheck("NothingLost", world.mayLoseFiles, () => `no intact copy of ${name} is left`);
      };
      await retryUntilDone(world, `version ${version} of ${name} is read`, () => client.call(read));
    }
    this.#searchDisks();
  }

  #useFile(client: SimulatedClient, name: FileName): Promise<CallResult<unknown>> {
    const random = this.#random;
    const roll = random.next();
    const other = random.pick(names);
    if (roll < 0.3 || this.#versions.size === 0) return this.#deposit(client, name);
    if (roll < 0.42) return client.call((service, grant) => this.#copy(service, grant, name, other));
    if (roll < 0.6) {
      const replicas = this.#world.plan.minReplicas + random.int(2);
      const change = roll < 0.52 ? { newName: other, metadata: {} } : { metadata: { replicas } };
      return client.call(async (service, grant) => {
        const record = await service.edit({ grant, name, preconditions: noPreconditions, ...change });
        this.#note(service, record);
        if (record.name !== name && record.blob.seal) this.#world.coverage.count("encrypted files moved");
      });
    }
    if (roll < 0.64) return client.call((service, grant) => service.remove(name, { grant, ...noPreconditions }));
    const { bytes, name: pastName, version: number } = random.pick([...this.#versions.values()]);
    const version = { name: pastName, version: number };
    const isWhole = random.happens(0.5);
    return client.call(async (service, grant) => {
      if (roll < 0.76) {
        const record = await service.versions.revert({ grant, ...version });
        this.#assertHas(service, record, bytes);
        if (record.blob.seal) this.#world.coverage.count("encrypted files reverted");
      } else if (roll < 0.86) await this.#read(service, await service.versions.retrieve(grant, version), isWhole);
      else await this.#read(service, await service.retrieve(grant, name), isWhole);
    });
  }

  /** Sometimes deposits the same request twice, which the cluster may answer without storing the bytes again. */
  async #deposit(client: SimulatedClient, name: FileName): Promise<CallResult<unknown>> {
    const random = this.#random;
    const kind = random.happens(0.5) ? random.pick(sealKinds) : undefined;
    const expected = kind ?? (name.startsWith(ruledFolder) ? "s3" : undefined);
    const value = `${expected === undefined ? "plain-value" : marker}-${this.#contents.size}`;
    // A plain file is copied below, and holders copy only what is too large for a batch. So plain files are often large.
    const hasEdgeSize = random.happens(expected === undefined ? 0.7 : 0.15);
    const bytes = hasEdgeSize ? Buffer.alloc(random.pick(edgeSizes), value) : bytesOf(value);
    const sha256 = sha256Of(bytes);
    for (const shown of [sha256, customerKey.mask(sha256)]) this.#contents.set(shown, bytes);
    const send = () => {
      const request = {
        name,
        declaredBytes: random.happens(0.7) ? bytes.length : undefined,
        declaredSha256: random.happens(0.5) ? sha256 : undefined,
        metadata: { replicas: this.#world.plan.minReplicas + random.int(2) },
        preconditions: noPreconditions,
        expectsContinue: random.happens(0.3),
        sendContinue: () => undefined,
      };
      return client.call(async (service, grant) => {
        const encryption = kind && { kind, key: kind === "customer" ? customerKey : service.clusterKeys.current() };
        const { record, outcome } = await service.deposit({ ...request, grant, encryption, body: singleChunk(bytes) });
        this.#assertHas(service, record, bytes);
        assertKind(record, expected);
        if (expected !== undefined)
          this.#world.coverage.count(
            outcome === "unchanged" ? "encrypted files unchanged" : "encrypted files deposited",
          );
      });
    };
    const response = await send();
    if (random.happens(0.3)) return await send();
    // Files seldom stay plain until a random copy picks them.
    if (expected !== undefined || response.type !== "done") return response;
    return await client.call((service, grant) => this.#copy(service, grant, name, random.pick(names)));
  }

  /** Copies the blob as it is stored. A plain one is encrypted on the way if a rule or the request asks for that. */
  async #copy(service: Service, grant: Grant, from: FileName, name: FileName): Promise<void> {
    const { record: source, readBlob } = await service.retrieve(grant, from);
    const { seal, sizeBytes, sha256 } = source.blob;
    async function* body() {
      for await (const chunk of readBlob({ start: 0, end: sizeBytes }, never)) yield copyTransient(chunk);
    }
    // The log refuses a plain file where a rule applies, but only the coordinator knows what a request asked for.
    const asks = seal === undefined && name === `${freeFolder}b`;
    const { record } = await service.deposit({
      grant,
      name,
      seal,
      encryption: asks ? { kind: "s3", key: service.clusterKeys.current() } : undefined,
      reusable: { copySource: source },
      body: body(),
      declaredBytes: sizeBytes,
      declaredSha256: sha256,
      metadata: { contentType: source.contentType },
      preconditions: noPreconditions,
      expectsContinue: false,
      sendContinue: () => undefined,
    });
    this.#assertHas(service, record, this.#note(service, source));
    assertKind(record, seal?.kind ?? (asks || name.startsWith(ruledFolder) ? "s3" : undefined));
    if (record.blob.seal) this.#world.coverage.count("encrypted files copied");
  }

  async #read(service: Service, retrieval: Retrieval, isWhole: boolean): Promise<void> {
    const { record, read } = retrieval.withKey(
      retrieval.record.blob.seal?.kind === "customer" ? customerKey : undefined,
    );
    const content = this.#note(service, record);
    const start = isWhole ? 0 : this.#random.int(content.length + 1);
    const end = isWhole ? content.length : start + this.#random.int(content.length - start + 1);
    let at = start;
    try {
      for await (const chunk of read({ start, end }, never)) {
        const isRight = content.subarray(at, at + chunk.length).equals(chunk);
        assertCheck("Oracle", isRight, () => `wrong bytes in ${record.name} at offset ${at}`);
        at += chunk.length;
      }
    } catch (error) {
      if (hasCode(error, "file-lost")) this.#world.checks.onReportedLost(record, "a node");
      throw error;
    }
    assertCheck("Oracle", at === end, () => `${record.name}: ${at - start} bytes of [${start}, ${end})`);
    if (record.blob.seal === undefined) return;
    this.#world.coverage.count(record.holders.length === 0 ? "cold encrypted files read" : "encrypted files read");
  }

  #assertHas(service: Service, record: FileRecord, bytes: Buffer): void {
    assertCheck("Oracle", this.#note(service, record).equals(bytes), () => `${record.name} has the wrong content`);
  }

  /** Checks a record that a response has shown, and returns its content. */
  #note({ clusterKeys }: Service, record: FileRecord): Buffer {
    const [name, { version, updatedAt }] = [originalName(record.name) ?? record.name, record];
    const bytes = this.#contents.get(shownSha256(clusterKeys, record.blob));
    assertCheck("Oracle", bytes?.length === sizeOf(record), () => `${name} has bytes that were not deposited`);
    const id = `version ${version} of ${name}`;
    const seen = this.#versions.get(id) ?? { name, version, bytes, updatedAt };
    assertCheck("Oracle", seen.bytes.equals(bytes) && seen.updatedAt === updatedAt, () => `${id} has changed`);
    this.#versions.set(id, seen);
    return bytes;
  }

  #searchDisks(): void {
    for (const { id, disk } of this.#world.nodes)
      for (const { path } of disk.contents())
        assertCheck("NoPlaintext", !disk.visibleFile(path)?.includes(marker), () => `${id} has plaintext in ${path}`);
  }
}

/** Without `kind`, the file may be plain, or a rule may have encrypted it. */
function assertKind({ name, blob }: FileRecord, kind: SealKind | undefined): void {
  const isRight = blob.seal?.kind === (kind ?? (blob.seal && "s3"));
  assertCheck("Oracle", isRight, () => `${name} is encrypted as ${blob.seal?.kind}, not as ${kind}`);
}

/** Removes the rule, or sets it and starts the job that encrypts existing files. */
function setFreeRule(client: SimulatedClient, isOn: boolean): Promise<CallResult<void>> {
  return client.call(async (service, grant) => {
    await service.rules.set(grant, freeFolder, { encryption: isOn ? "s3" : null });
    if (isOn) await service.requestEncryption(true, "all");
  });
}

/** The job must leave no plain version. */
async function encryptExisting(world: World, client: SimulatedClient): Promise<void> {
  await retryUntilDone(world, "the encryption of existing files starts", () => setFreeRule(client, true));
  let state = "";
  const isEncrypted = async () => {
    const response = await client.call((service) => service.plainFiles(undefined));
    state = JSON.stringify(response);
    return response.type === "done" && response.value.files + response.value.versions === 0;
  };
  await waitUntil(world, "every version is encrypted", settleTimeoutMs, isEncrypted, () => state);
}
