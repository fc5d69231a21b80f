/** Writes a seeded random history of objects into one bucket. */

import assert from "node:assert/strict";
import { createCipheriv, createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { elements } from "../../api/s3/support/responses.ts";
import { between, pick, type Random, shuffled } from "../../support/seeded-random.ts";
import { minioRelease } from "./real-minio.ts";
import { encode, pathOf, type RequestOptions, type S3Port, type S3Response } from "./s3-port.ts";

type Headers = Readonly<Record<string, string>>;

export interface BucketPlan {
  readonly name: string;
  readonly keys: readonly string[];
  /** The history has one phase for each entry. */
  readonly versioning: readonly ("Off" | "Enabled" | "Suspended")[];
  readonly isLocked?: boolean;
  /** Most uploads ask for SSE-S3 or SSE-KMS. */
  readonly hasKey?: boolean;
  /** Only a few buckets get these, because every part but the last has at least 5 MiB. */
  readonly multipart?: readonly ("multipart" | "partsWithGaps" | "compressedParts")[];
}

/** A version or a delete marker that existed at some time. */
export interface WrittenVersion {
  readonly key: string;
  readonly id: string;
}

/** MinIO compresses this type, and no other. */
export const compressedType = "text/csv";

const mib = 2 ** 20;
const uploads = ["empty", "inline", "inline", "inline", "nearInlineLimit", "large", "compressed", "onePart"] as const;
const edits = ["copy", "replaceMetadata", "tag", "untag", "remove", "removeVersion"] as const;
const lockEdits = ["retain", "hold"] as const;
type Step = (typeof uploads | typeof edits | typeof lockEdits | NonNullable<BucketPlan["multipart"]>)[number];

const optionalHeaders: readonly Headers[] = [
  { "content-type": "image/png" },
  { "content-type": "text/plain; charset=utf-8" },
  { "cache-control": "max-age=60, public" },
  { "content-disposition": 'attachment; filename="a b.txt"' },
  { "content-encoding": "br" },
  { "content-language": "de-CH" },
  { expires: "Sun, 01 Jan 2090 00:00:00 GMT" },
  { "x-amz-meta-colour": "Dark Red" },
  { "x-amz-meta-with_underscore": "a=b&c; d", "x-amz-meta-mtime": "1700000000.5" },
  { "x-amz-meta-encoded": "=?UTF-8?B?w6Q=?=" },
];
const sse = "x-amz-server-side-encryption";
const encryptions: readonly Headers[] = [
  {},
  { [sse]: "AES256" },
  { [sse]: "AES256" },
  { [sse]: "aws:kms" },
  {
    [sse]: "aws:kms",
    [`${sse}-context`]: Buffer.from('{"z":"<ü>","plain":"own","10":"","9":"\\n"}').toString("base64"),
  },
];
const tagSets: readonly Headers[] = [{ a: "1" }, { team: "Red Team", "a/b": "x-y_z:@" }, { empty: "", z: "last" }];

/** Each kind of step happens in each bucket. The seed decides their order, keys, sizes and headers. */
export async function writeObjects(s3: S3Port, plan: BucketPlan, random: Random): Promise<readonly WrittenVersion[]> {
  const writer = new Writer(s3, plan, random);
  const allEdits = plan.isLocked ? [...edits, ...lockEdits, ...lockEdits] : edits;
  const steps = shuffled<Step>([...uploads, ...uploads, ...allEdits, ...allEdits, ...(plan.multipart ?? [])], random);
  const stepsInPhase = Math.ceil(steps.length / plan.versioning.length);
  for (const [phase, status] of plan.versioning.entries()) {
    const body = `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
    if (status !== "Off") await s3.call("PUT", `/${plan.name}?versioning=`, { body });
    if (phase === 0) for (const key of plan.keys) await writer.run("inline", key);
    // Most steps go to a few keys, so that these get long histories.
    for (const step of steps.splice(0, stepsInPhase).filter((each) => !breaksMinio(each, status)))
      await writer.run(step, pick(random() < 0.6 ? plan.keys.slice(0, 3) : plan.keys, random));
  }
  return [...new Map(writer.versions.map((version) => [`${version.id} ${version.key}`, version])).values()];
}

/**
 * After these steps, one release responds with 500 for some versions. Replacing an inline object's metadata breaks
 * HEAD, and replacing a `null` version while versioning is suspended deletes the bytes of another version.
 */
function breaksMinio(step: Step, status: BucketPlan["versioning"][number]): boolean {
  return minioRelease() === "2024-02-06" && (step === "replaceMetadata" || status === "Suspended");
}

class Writer {
  readonly versions: WrittenVersion[] = [];
  readonly #s3: S3Port;
  readonly #plan: BucketPlan;
  readonly #random: Random;

  constructor(s3: S3Port, plan: BucketPlan, random: Random) {
    this.#s3 = s3;
    this.#plan = plan;
    this.#random = random;
  }

  run(step: Step, key: string): Promise<unknown> {
    const size = (from: number, to: number) => Math.floor(between({ from, to }, this.#random));
    const parts = (numbers: readonly number[]) =>
      numbers.map((number) => ({ number, size: number === numbers.at(-1) ? size(1, mib) : size(5 * mib, 5.5 * mib) }));
    const steps: Record<Step, () => Promise<unknown>> = {
      empty: () => this.#put(key, 0),
      inline: () => this.#put(key, size(1, 4000)),
      nearInlineLimit: () => this.#put(key, pick([16, 32, 128, 256], this.#random) * 1024 + size(-1, 2)),
      large: () => this.#put(key, pick([mib, mib + 1, size(300_000, 2.5 * mib)], this.#random)),
      compressed: () => this.#put(key, pick([size(5000, 50_000), size(mib, 3 * mib)], this.#random), true),
      onePart: () => this.#upload(key, [{ number: 1, size: size(1, 100_000) }]),
      multipart: () => this.#upload(key, parts([1, 2])),
      partsWithGaps: () => this.#upload(key, parts([2, 5, 10_000])),
      compressedParts: () => this.#upload(key, parts([1, 2]), true),
      copy: () => this.#copy(key),
      replaceMetadata: () => this.#replaceMetadata(key),
      tag: () => this.#edit("PUT", "tagging=&", taggingXml(pick(tagSets, this.#random))),
      untag: () => this.#edit("DELETE", "tagging=&"),
      remove: () => this.#attempt("DELETE", key, ""),
      removeVersion: () => this.#edit("DELETE", ""),
      retain: () => {
        const { mode, until } = this.#retention();
        const body = `<Retention><Mode>${mode}</Mode><RetainUntilDate>${until}</RetainUntilDate></Retention>`;
        return this.#edit("PUT", "retention=&", body);
      },
      hold: () =>
        this.#edit(
          "PUT",
          "legal-hold=&",
          `<LegalHold><Status>${pick(["ON", "OFF"], this.#random)}</Status></LegalHold>`,
        ),
    };
    // A key that ends in a slash marks a folder, and has no content.
    const isFolder = key.endsWith("/") && !([...edits, ...lockEdits] as readonly Step[]).includes(step);
    return steps[isFolder ? "empty" : step]();
  }

  async #put(key: string, size: number, isCompressed = false): Promise<void> {
    const body = this.#content(size, isCompressed);
    const headers = { ...this.#headers(isCompressed), ...checksumOf(this.#checksumAlgorithm(), body) };
    this.#remember(key, await this.#s3.call("PUT", pathOf(this.#plan.name, key), { headers, body }));
  }

  async #upload(key: string, parts: readonly { number: number; size: number }[], isCompressed = false): Promise<void> {
    const path = pathOf(this.#plan.name, key);
    const algorithm = this.#checksumAlgorithm();
    const headers = { ...this.#headers(isCompressed), ...(algorithm && { "x-amz-checksum-algorithm": algorithm }) };
    const created = await this.#s3.call("POST", `${path}?uploads=`, { headers });
    const query = `uploadId=${encode(elements(created.bytes.toString(), "UploadId")[0] ?? "")}`;
    let list = "";
    for (const { number, size } of parts) {
      const body = this.#content(size, isCompressed);
      const checksum = checksumOf(algorithm, body);
      const part = await this.#s3.call("PUT", `${path}?partNumber=${number}&${query}`, { headers: checksum, body });
      const listed = Object.values(checksum).map((value) => `<Checksum${algorithm}>${value}</Checksum${algorithm}>`);
      list += `<Part><PartNumber>${number}</PartNumber><ETag>${part.headers.etag}</ETag>${listed.join("")}</Part>`;
    }
    const body = `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>`;
    this.#remember(key, await this.#s3.call("POST", `${path}?${query}`, { body }));
  }

  async #copy(key: string): Promise<void> {
    const source = pick(this.versions, this.#random);
    if (key.endsWith("/")) return;
    const headers = { "x-amz-copy-source": `${pathOf(this.#plan.name, source.key)}?versionId=${source.id}` };
    await this.#attempt("PUT", key, "", { headers });
  }

  #replaceMetadata(key: string): Promise<void> {
    const copy = { "x-amz-copy-source": pathOf(this.#plan.name, key), "x-amz-metadata-directive": "REPLACE" };
    return this.#attempt("PUT", key, "", { headers: { ...this.#headers(false), ...copy } });
  }

  #edit(method: string, subresource: string, body?: string): Promise<void> {
    const { key, id } = pick(this.versions, this.#random);
    return this.#attempt(method, key, `?${subresource}versionId=${id}`, body === undefined ? {} : { body });
  }

  /** MinIO may refuse, because the version is gone, is a delete marker, or is locked. */
  async #attempt(method: string, key: string, query: string, options: RequestOptions = {}): Promise<void> {
    const url = `${pathOf(this.#plan.name, key)}${query}`;
    const response = await this.#s3.send(method, url, options);
    assert.ok(response.status < 500, `${method} ${url}: ${response.bytes.toString()}`);
    if (response.status < 300 && query === "") this.#remember(key, response);
  }

  #remember(key: string, { headers }: S3Response): void {
    this.versions.push({ key, id: String(headers["x-amz-version-id"] ?? "null") });
  }

  #headers(isCompressed: boolean): Headers {
    const chosen = optionalHeaders.filter(() => this.#random() < 0.25);
    if (this.#plan.hasKey) chosen.push(pick(encryptions, this.#random));
    if (isCompressed) chosen.push({ "content-type": compressedType });
    if (this.#random() < 0.3)
      chosen.push({ "x-amz-tagging": new URLSearchParams(pick(tagSets, this.#random)).toString() });
    if (this.#plan.isLocked && this.#random() < 0.4) {
      const { mode, until } = this.#retention();
      chosen.push({ "x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": until });
    }
    if (this.#plan.isLocked && this.#random() < 0.3) chosen.push({ "x-amz-object-lock-legal-hold": "ON" });
    return Object.fromEntries(chosen.flatMap((headers) => Object.entries(headers)));
  }

  #retention(): { readonly mode: string; readonly until: string } {
    const untilMs = between({ from: Date.UTC(2080, 0), to: Date.UTC(2090, 0) }, this.#random);
    return { mode: pick(["GOVERNANCE", "COMPLIANCE"], this.#random), until: new Date(untilMs).toISOString() };
  }

  #checksumAlgorithm(): string | undefined {
    return this.#random() < 0.4 ? pick(["CRC32", "SHA1", "SHA256"], this.#random) : undefined;
  }

  /** Compressible content mixes runs, and repeats from near and far, with bytes that cannot be compressed. */
  #content(size: number, isCompressible: boolean): Buffer {
    const key = createHash("md5").update(String(this.#random())).digest();
    const bytes = createCipheriv("aes-128-ctr", key, Buffer.alloc(16)).update(Buffer.alloc(size));
    const upTo = (limit: number) => Math.floor(limit ** this.#random());
    for (let at = 16; isCompressible && at < size;) {
      const [from, length] = [at - upTo(at), upTo(20_000)];
      bytes.fill(Buffer.from(bytes.subarray(from, Math.min(at, from + length))), at, Math.min(size, at + length));
      at += length + upTo(300);
    }
    return bytes;
  }
}

function checksumOf(algorithm: string | undefined, body: Buffer): Headers {
  if (algorithm === undefined) return {};
  const hex =
    algorithm === "CRC32"
      ? crc32(body).toString(16).padStart(8, "0")
      : createHash(algorithm).update(body).digest("hex");
  return { [`x-amz-checksum-${algorithm.toLowerCase()}`]: Buffer.from(hex, "hex").toString("base64") };
}

export function taggingXml(tags: Headers): string {
  const list = Object.entries(tags).map(([key, value]) => `<Tag><Key>${key}</Key><Value>${value}</Value></Tag>`);
  return `<Tagging><TagSet>${list.join("")}</TagSet></Tagging>`;
}
