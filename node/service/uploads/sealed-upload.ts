/**
 * Keeps the bytes and digests of a resumable upload encrypted on disk, if its file will be encrypted. A client may stop
 * and resume at any offset, and with other bytes, so the bytes are stored in frames that each have a key of their own:
 *
 *   frame   length of the plain bytes (4) | random salt (16) | one block (`remote/format/blocks.ts`)
 *
 * The key follows from the upload's id and the salt, and the block's number is the frame's offset in the plain bytes.
 */

import { ByteReader } from "../../base/byte-reader.ts";
import { DepositoError } from "../../base/errors.ts";
import type { UploadId } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { saltBytes } from "../../catalog/model/seal.ts";
import type { FileKey } from "../../encryption/file-key.ts";
import { blockBytes, openBlock, sealBlock, tagBytes } from "../../remote/format/blocks.ts";
import type { OpenUpload, UploadFile } from "../../storage/uploads/upload-file.ts";
import {
  type UploadInfo,
  type UploadRecord,
  type UploadResult,
  uploadInfo,
} from "../../storage/uploads/upload-record.ts";

type Random = Pick<RandomSource, "secret">;

const lengthBytes = 4;
const headerBytes = lengthBytes + saltBytes;
/** The fields that may hold a digest. `metadata` repeats all others. */
const secretFacts = uploadInfo.pick({ sha256: true, preconditions: true, key: true, metadata: true });
const blankFacts = {
  sha256: undefined,
  preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
  key: undefined,
  metadata: "",
} satisfies Partial<UploadInfo>;

/** The record to store. What is left readable lets a node without the key count, expire and delete the upload. */
export function sealRecord(
  record: UploadRecord,
  { kind, key }: { readonly kind: NonNullable<UploadRecord["seal"]>["kind"]; readonly key: FileKey },
  random: Random,
): UploadRecord {
  const seal = (text: string) => key.sealValue(Buffer.from(text), random).toString("base64");
  const { facts, end } = record;
  return {
    ...record,
    facts: { ...facts, ...blankFacts },
    seal: { kind, keyId: key.id, facts: seal(JSON.stringify(secretFacts.parse(facts))) },
    end: end && mapResult(end, (sha256) => key.mask(sha256), seal),
  };
}

function mapResult(end: UploadResult, mapDigest: FileKey["mask"], mapDetail: (detail: string) => string): UploadResult {
  return end.type === "deposited"
    ? { ...end, sha256: mapDigest(end.sha256) }
    : { ...end, detail: mapDetail(end.detail) };
}

export interface SealedUploadOptions {
  readonly uploadId: UploadId;
  readonly file: UploadFile;
  readonly key: FileKey;
  /** `seal.facts` of the file's record. */
  readonly sealedFacts: string;
  readonly random: Random;
}

/** Shows an upload's file as if it were plain. */
export class SealedUpload implements OpenUpload {
  /** The deposit cannot link the file, because a blob has another format. */
  readonly extent = undefined;
  readonly #options: SealedUploadOptions;
  readonly #revealed: Pick<UploadRecord, "facts" | "end">;
  /** Collects small chunks, so that they do not each cost a frame's header. */
  #pending: Buffer | undefined;
  #pendingBytes = 0;

  /** @throws {DepositoError} `upload-not-found` if the record was tampered with */
  constructor(options: SealedUploadOptions) {
    const { uploadId, file, key, sealedFacts } = options;
    const open = (sealed: string) => {
      const text = key.openValue(Buffer.from(sealed, "base64"))?.toString();
      if (text !== undefined) return text;
      throw new DepositoError("upload-not-found", `upload ${uploadId} is damaged; start a new upload`);
    };
    const { facts, end } = file.record;
    this.#options = options;
    this.#revealed = {
      facts: { ...facts, ...secretFacts.parse(JSON.parse(open(sealedFacts))) },
      end: end && mapResult(end, (sha256) => key.unmask(sha256), open),
    };
  }

  get record(): UploadRecord {
    return { ...this.#options.file.record, ...this.#revealed };
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#pending ??= Buffer.allocUnsafeSlow(blockBytes);
    for (let rest = chunk; rest.length > 0;) {
      const next = rest.subarray(0, blockBytes - this.#pendingBytes);
      rest = rest.subarray(next.length);
      this.#pending.set(next, this.#pendingBytes);
      this.#pendingBytes += next.length;
      if (this.#pendingBytes === blockBytes) await this.#writeFrame();
    }
  }

  rollBack(): Promise<void> {
    this.#pendingBytes = 0;
    return this.#options.file.rollBack();
  }

  async commit(change: Parameters<UploadFile["commit"]>[0]): Promise<void> {
    await this.#writeFrame();
    await this.#options.file.commit(change);
  }

  checkpointIfDue(): Promise<void> {
    return this.#options.file.checkpointIfDue();
  }

  async *read(): AsyncGenerator<Uint8Array> {
    const { uploadId, file } = this.#options;
    await using reader = new ByteReader(file.read());
    for (let offset = 0; offset < file.record.keptBytes;) {
      const header = Buffer.alloc(headerBytes);
      header.set(await reader.take(headerBytes));
      const sealed = await reader.take(Math.min(header.readUInt32BE(), blockBytes) + tagBytes);
      const plain = openBlock(this.#keyOf(header), offset, false, sealed);
      if (plain === undefined)
        throw new DepositoError("blob-damaged", `upload ${uploadId} failed authentication at offset ${offset}`);
      offset += plain.length;
      yield plain;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#options.file[Symbol.asyncDispose]();
  }

  /** If the write fails, the pending bytes are dropped, and the client sends them again. */
  async #writeFrame(): Promise<void> {
    const { file, random } = this.#options;
    const plain = this.#pending?.subarray(0, this.#pendingBytes);
    if (plain === undefined || plain.length === 0) return;
    this.#pendingBytes = 0;
    const header = Buffer.alloc(headerBytes);
    header.writeUInt32BE(plain.length);
    header.set(random.secret(saltBytes), lengthBytes);
    const block = sealBlock(this.#keyOf(header), file.offset, false, plain);
    await file.write(Buffer.concat([header, ...block]), plain.length);
  }

  #keyOf(header: Buffer) {
    const { uploadId, key } = this.#options;
    return key.partKey(Buffer.concat([header.subarray(lengthBytes), Buffer.from(uploadId)]));
  }
}
