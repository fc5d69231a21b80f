/**
 * A client of S3's multipart uploads, plain and encrypted. It sends parts in any order, repeats and replaces them, and
 * lets completions and aborts race, all through random nodes. At most one ending of an upload may succeed, and a file
 * must have the bytes and the SHA-256 of the parts that its completion listed.
 */

import { hash } from "node:crypto";
import { DepositoError, type ErrorCode } from "../../../node/base/errors.ts";
import { type NodeId, newBlobId } from "../../../node/base/ids.ts";
import { type FileName, parseFileName } from "../../../node/catalog/model/names.ts";
import { allFilesBucket } from "../../../node/catalog/model/object-names.ts";
import { sizeOf } from "../../../node/catalog/model/seal.ts";
import { type FileRecord, type SealKind, sealKinds } from "../../../node/catalog/model/types.ts";
import { shownS3Tag, shownSha256 } from "../../../node/encryption/digests.ts";
import { FileKey } from "../../../node/encryption/file-key.ts";
import type { FileEncryption } from "../../../node/encryption/types.ts";
import { completeAndRemove } from "../../../node/service/multipart/complete.ts";
import { NoSuchUploadError } from "../../../node/service/multipart/no-such-upload.ts";
import {
  abortAndRemove,
  type ClientUploads,
  newUploadId,
  partNumberOf,
  readUploadToWrite,
  writePart,
  writeUpload,
} from "../../../node/service/multipart/upload-store.ts";
import type { Service } from "../../../node/service/service.ts";
import { sha256Of } from "../../support/sha256.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom, toRandomSource } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { noPreconditions, SimulatedClient, singleChunk } from "./simulated-client.ts";

/** Each name gets one upload after the other, so that linked blobs are also replaced. */
const names = ["joined-1", "joined-2"].map(parseFileName);
/** The last two fill a block, or are streamed and end within one. */
const partSizes = [300, 6000, 65_536, 70_000];
const customerKey = new FileKey(Buffer.alloc(32, 9));
const maxTries = 3;
const transientErrors: readonly ErrorCode[] = [
  "no-quorum",
  "not-enough-nodes",
  "not-enough-space",
  "too-many-requests",
  "upload-conflict",
  "encryption-key-missing",
];
const finalErrors: readonly ErrorCode[] = ["upload-not-found", "digest-mismatch", "file-not-found", "file-lost"];

interface StartedUpload {
  readonly id: string;
  readonly target: FileName;
  readonly kind: SealKind | undefined;
  /** The ending that a response has shown. */
  ending?: string;
}

interface SentPart {
  readonly number: number;
  readonly bytes: Buffer;
  readonly tag: string;
}

export async function runMultipartClient(world: World, isDone: () => boolean): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "joiner");
  const registered = await SimulatedClient.register(world, random, isDone);
  if (registered === undefined) return;
  const client = new MultipartClient(world, random, registered);
  await Promise.all(
    names.map(async (name) => {
      for (; !isDone(); await world.timeline.sleep(random.between(50, 3000))) await client.upload(name);
    }),
  );
}

class MultipartClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #client: SimulatedClient;
  /** The file that each completion has asked for, by its ETag. No two uploads share a part. */
  readonly #requested = new Map<string, { readonly upload: StartedUpload; readonly content: Buffer }>();
  /** Completions with one key share a command id, so only another key can get a second one into the log. */
  #otherKey: SimulatedClient | undefined;
  #partCount = 0;

  constructor(world: World, random: SeededRandom, client: SimulatedClient) {
    this.#world = world;
    this.#random = random;
    this.#client = client;
  }

  async upload(name: FileName): Promise<void> {
    const [upload] = await Promise.all([this.#create(name), this.#addOtherKey()]);
    if (upload === undefined) return;
    const sending = Array.from({ length: 1 + this.#random.int(4) }, (_, at) => this.#sendAndResend(upload, at + 1));
    const parts = (await Promise.all(sending)).filter((part) => part !== undefined);
    if (parts.length > 0) await this.#raceToEnd(upload, parts);
    await this.#abort(upload);
    await this.#read(name);
  }

  async #addOtherKey(): Promise<void> {
    this.#otherKey ??= await this.#call(async ({ service, context }) => {
      const { key, secret } = await service.addKey(context.grant, {
        label: undefined,
        can: "write",
        folder: "",
        endsAt: undefined,
        isAdmin: true,
      });
      return new SimulatedClient(this.#world, this.#random, { clientId: key.keyId, secret });
    });
  }

  async #create(target: FileName): Promise<StartedUpload | undefined> {
    const { plan, timeline } = this.#world;
    const random = this.#random;
    const kind = random.happens(0.4) ? random.pick(sealKinds) : undefined;
    const replicas = random.pick([plan.minReplicas, plan.nodes]);
    return await this.#call(async (uploads): Promise<StartedUpload> => {
      const encryption = encryptionOf(uploads.service, kind);
      const id = await writeUpload(uploads, newUploadId(uploads.context.grant, toRandomSource(random)), {
        bucket: allFilesBucket,
        key: target,
        startedAt: timeline.nowMs,
        contentType: "text/plain",
        replicas,
        checksum: undefined,
        encryption: encryption && { kind: encryption.kind, keyId: encryption.key.id },
      });
      return { id, target, kind };
    });
  }

  async #sendAndResend(upload: StartedUpload, number: number): Promise<SentPart | undefined> {
    const part = await this.#send(upload, number, this.#newBytes(this.#random.pick(partSizes)));
    return part !== undefined && this.#random.happens(0.3) ? await this.#resend(upload, part) : part;
  }

  /** Sends the same bytes, or others of the same size. */
  async #resend(upload: StartedUpload, { number, bytes }: SentPart): Promise<SentPart | undefined> {
    const isSame = this.#random.happens(0.3);
    const part = await this.#send(upload, number, isSame ? bytes : this.#newBytes(bytes.length));
    if (part !== undefined && !isSame) this.#world.coverage.count("parts replaced");
    return part;
  }

  #newBytes(sizeBytes: number): Buffer {
    this.#partCount += 1;
    return Buffer.alloc(sizeBytes, `part-${this.#partCount}\n`);
  }

  #send(upload: StartedUpload, number: number, bytes: Buffer): Promise<SentPart | undefined> {
    return this.#call(async (uploads) => {
      const target = { id: upload.id, part: number, upload: await readUploadToWrite(uploads, upload) };
      const record = await writePart(uploads, target, {
        body: singleChunk(bytes),
        declaredBytes: bytes.length,
        declaredSha256: this.#random.happens(0.3) ? sha256Of(bytes) : undefined,
        encryption: encryptionOf(uploads.service, upload.kind),
        computedAttributes: () => ({ s3Tag: hash("md5", bytes) }),
        sendContinue: () => undefined,
      });
      return { number, bytes, tag: shownS3Tag(uploads.service.clusterKeys, record) };
    });
  }

  async #raceToEnd(upload: StartedUpload, parts: readonly SentPart[]): Promise<void> {
    const random = this.#random;
    const node = random.pick(this.#world.nodes).id;
    const rivals: readonly (() => Promise<unknown>)[] = [
      () => this.#complete(upload, parts, node),
      () => this.#complete(upload, parts),
      () => this.#complete(upload, random.happens(0.5) ? parts.slice(0, 1) : parts.slice(-2)),
      () => this.#abort(upload),
      () => this.#resend(upload, random.pick(parts)),
    ];
    const racing = rivals.filter(() => random.happens(0.25)).map((rival) => rival());
    await Promise.all([this.#complete(upload, parts, node), ...racing]);
    if (random.happens(0.3)) await this.#complete(upload, parts);
  }

  async #complete(upload: StartedUpload, listed: readonly SentPart[], node?: NodeId): Promise<void> {
    const { coverage } = this.#world;
    const s3Tag = `${hash("md5", listed.map(({ tag }) => tag).join())}-${listed.length}`;
    this.#requested.set(s3Tag, { upload, content: Buffer.concat(listed.map(({ bytes }) => bytes)) });
    await this.#call(
      async (uploads) => {
        const { service } = uploads;
        const encryption = encryptionOf(service, upload.kind);
        const blobId = newBlobId(toRandomSource(this.#random));
        await completeAndRemove(uploads, {
          name: upload.target,
          id: upload.id,
          blobId,
          onAttempt: (running) => {
            if (running !== blobId) coverage.count("completions joined");
          },
          plan: async (_, stored) => ({
            parts: listed.map((part) => findPart(service, stored, part)),
            inspector: undefined,
            encryption,
            preconditions: noPreconditions,
            attributes: () => ({ s3Tag }),
          }),
          confirm: async ({ record, isRetry }) => {
            this.#checkFile(service, record);
            if (shownS3Tag(service.clusterKeys, record) !== s3Tag) throw new NoSuchUploadError(upload.id);
            if (isRetry) return coverage.count("completions repeated");
            coverage.count(encryption === undefined ? "plain uploads completed" : "encrypted uploads completed");
            if (this.#isLinked(record)) coverage.count("parts linked");
          },
        });
      },
      node,
      node === undefined && this.#random.happens(0.7) ? this.#otherKey : undefined,
    );
  }

  #isLinked({ blob }: FileRecord): boolean {
    return this.#world.nodes.some(({ disk }) =>
      disk.contents().some(({ path }) => path.includes(`${blob.blobId}.links/`)),
    );
  }

  #abort(upload: StartedUpload): Promise<void> {
    return this.#call(async (uploads) => {
      await abortAndRemove(uploads, { bucket: allFilesBucket, key: upload.target }, upload.id);
      noteEnding(upload, "an abort");
      this.#world.coverage.count("uploads aborted");
    });
  }

  #read(name: FileName): Promise<void> {
    return this.#call(async ({ service, context }) => {
      const retrieval = await service.retrieve(context.grant, name);
      const { record, read } = retrieval.withKey(encryptionOf(service, retrieval.record.blob.seal?.kind)?.key);
      const content = this.#checkFile(service, record);
      const chunks: Buffer[] = [];
      for await (const chunk of read({ start: 0, end: sizeOf(record) }, new AbortController().signal))
        chunks.push(Buffer.from(chunk));
      assertCheck("Uploads", content.equals(Buffer.concat(chunks)), () => `${name} lacks the bytes of its parts`);
    });
  }

  /** Checks a record that a node has shown, and returns the bytes that the file must have. */
  #checkFile({ clusterKeys }: Service, record: FileRecord): Buffer {
    const { name, blob, version } = record;
    const requested = this.#requested.get(shownS3Tag(clusterKeys, record));
    assertCheck("Uploads", requested !== undefined, () => `no completion asked for ${name}`);
    const { upload, content } = requested;
    noteEnding(upload, `version ${version}`);
    assertCheck("Uploads", blob.seal?.kind === upload.kind, () => `${name} is not encrypted like its upload`);
    // A file under a customer's key shows no SHA-256.
    const hasDigest = upload.kind === "customer" || shownSha256(clusterKeys, blob) === sha256Of(content);
    assertCheck("Uploads", hasDigest, () => `${name} lacks the SHA-256 of its parts`);
    return content;
  }

  /** Calls after a random delay, and retries through other nodes like an SDK. Returns undefined if no try succeeds. */
  async #call<T>(
    work: (uploads: ClientUploads & { readonly service: Service }) => Promise<T>,
    firstNode?: NodeId,
    client = this.#client,
  ): Promise<T | undefined> {
    for (let tries = 0; tries < maxTries; tries++) {
      await this.#world.timeline.sleep(this.#random.skewed(5) + tries * 100);
      const node = tries === 0 ? firstNode : undefined;
      const response = await client.call((service, grant) => work({ service, context: { grant } }), node);
      if (response.type === "done") return response.value;
      if (response.type !== "failed") continue;
      const { code, message } = response.error;
      if (finalErrors.includes(code)) break;
      assertCheck("Contract", transientErrors.includes(code), () => `an upload fails with ${code}: ${message}`);
    }
    return undefined;
  }
}

function encryptionOf({ clusterKeys }: Service, kind: SealKind | undefined): FileEncryption | undefined {
  return kind && { kind, key: kind === "customer" ? customerKey : clusterKeys.current() };
}

function findPart({ clusterKeys }: Service, stored: readonly FileRecord[], { number, tag }: SentPart): FileRecord {
  const found = stored.find((part) => partNumberOf(part) === number && shownS3Tag(clusterKeys, part) === tag);
  if (found === undefined) throw new DepositoError("digest-mismatch", `part ${number} is not the listed one`);
  return found;
}

function noteEnding(upload: StartedUpload, ending: string): void {
  upload.ending ??= ending;
  assertCheck(
    "Uploads",
    upload.ending === ending,
    () => `upload ${upload.id} ended with ${upload.ending} and with ${ending}`,
  );
}
