/** Goes on with a history: sends seeded writes and reads as each kind of caller, and records what a program would notice. */

import { hash } from "node:crypto";
import { elements } from "../../api/s3/support/responses.ts";
import { pick, type Random, seededRandom } from "../../support/seeded-random.ts";
import { type Fields, fieldsOf, type Responses } from "./record-responses.ts";
import { type Credentials, encode, pathOf, type RequestOptions, root, type S3Port } from "./s3-port.ts";
import type { History } from "./write-history.ts";
import { taggingXml } from "./write-objects.ts";

const stepCount = 250;
const versionedBuckets = ["versioned", "suspended"];
const buckets = ["plain", "plain", "public", ...versionedBuckets];
/** The users' policies and the bucket policies treat `docs/` apart. Some buckets have had the first two since MinIO. */
const keys = ["fixed", "docs/fixed", "docs/next ü+1", "next"];
const slashes = ["", "", "/", "/", "///"];
const acls = [
  {},
  {},
  ...["private", "public-read", "public-read", "public-read-write"].map((acl) => ({ "x-amz-acl": acl })),
];
const operations = ["put", "put", "get", "get", "copy", "upload", "remove", "removeMany", "tag", "list"] as const;

/** Times and the headers about the server differ anyway, and `recordResponses` compares the rest of a read. */
const comparedFields =
  /^(status|body|etag|x-amz-(meta-\w+|delete-marker)|\/(Code|ETag|Key|Prefix)|\/(order of|TagSet\/|Deleted\/Key|Error\/(Key|Code)).*|.*\]\/(ETag|IsLatest))$/;

/** The requests depend only on the seed and on the responses, so two servers that agree get the same ones. */
export async function continueHistory(s3: S3Port, history: History, seed: number): Promise<Responses> {
  const random = seededRandom(seed);
  const writer = new Continuation(s3, history, random);
  for (const bucket of versionedBuckets)
    for (const key of keys) await writer.send(root, "PUT", pathOf(bucket, key), { body: key });
  for (let step = 0; step < stepCount; step++) {
    const user = pick(history.keys, random);
    await writer.run(pick(operations, random), pick([root, user, user, user, "anonymous"] as const, random));
  }
  for (const bucket of new Set(buckets)) await writer.readAll(bucket);
  return writer.responses;
}

type Caller = Credentials | "anonymous";

class Continuation {
  readonly responses = new Map<string, Fields>();
  readonly #s3: S3Port;
  readonly #random: Random;
  /** Each server chooses its own ids, so a new one is recorded by the order of its first appearance. */
  readonly #names: Map<string, string>;

  constructor(s3: S3Port, history: History, random: Random) {
    this.#s3 = s3;
    this.#random = random;
    const imported = history.buckets.flatMap(({ versions }) => versions.map(({ id }) => id));
    this.#names = new Map(["null", ...imported].map((id) => [id, id]));
  }

  /** Returns the body. */
  async send(as: Caller, method: string, url: string, options: RequestOptions = {}): Promise<string> {
    const response = await this.#s3.send(method, url, { ...options, as });
    const text = response.bytes.toString();
    const renamed = (id: string) => {
      if (!this.#names.has(id)) this.#names.set(id, `new-${this.#names.size}`);
      return this.#names.get(id);
    };
    const named = text.replaceAll(/(?<=<VersionId>)[^<]+/g, (id) => String(renamed(id)));
    const fields = Object.entries(
      fieldsOf({ ...response, bytes: named === text ? response.bytes : Buffer.from(named) }),
    );
    const caller = as === "anonymous" ? as : as.clientId;
    const headers = Object.entries(options.headers ?? {}).map((header) => header.join(": "));
    const request = [
      `${this.responses.size + 1}.`,
      method,
      url.replace(/(?<=uploadId=).*/, ""),
      ...headers,
      "as",
      caller,
    ];
    const isCompared = (field: string) => (response.status < 300 ? comparedFields : /^(status|\/Code)$/).test(field);
    this.responses.set(request.join(" "), Object.fromEntries(fields.filter(([field]) => isCompared(field))));
    return text;
  }

  async run(operation: (typeof operations)[number], as: Caller): Promise<void> {
    const draw = <T>(choices: readonly T[]) => pick(choices, this.#random);
    const drawKey = () => draw(slashes) + draw(keys);
    const [bucket, key, headers] = [draw(buckets), drawKey(), draw(acls)];
    const path = pathOf(bucket, key);
    const body = `written in request ${this.responses.size + 1}`;
    const listing = `${draw(["", "list-type=2&", "versions=&"])}prefix=${encode(draw(slashes.slice(0, 3)) + draw(["docs/", "next"]))}`;
    const source = pathOf(draw(buckets), drawKey());
    const steps: Record<typeof operation, () => Promise<unknown>> = {
      put: () => this.send(as, "PUT", path, { body, headers: { ...headers, "x-amz-meta-step": body } }),
      get: () => this.send(as, draw(["GET", "GET", "HEAD"]), path),
      copy: () => this.send(as, "PUT", path, { headers: { ...headers, "x-amz-copy-source": source } }),
      upload: () => this.#upload(as, path, { headers, body }, draw([true, true, false])),
      remove: () => this.send(as, "DELETE", path),
      removeMany: () =>
        this.send(as, "POST", `/${bucket}?delete=`, { body: `<Delete><Object><Key>${key}</Key></Object></Delete>` }),
      tag: () => this.send(as, "PUT", `${path}?tagging=`, { body: taggingXml({ step: body }) }),
      list: () => this.send(as, "GET", `/${bucket}?${listing}`),
    };
    // MinIO adds no delete marker for a missing object. That would shift every later listing.
    const addsMarker = operation.startsWith("remove") && versionedBuckets.includes(bucket);
    if (!addsMarker || (await this.#s3.send("HEAD", path)).status === 200) await steps[operation]();
  }

  async #upload(
    as: Caller,
    path: string,
    { headers = {}, body = "" }: RequestOptions,
    completes: boolean,
  ): Promise<void> {
    const [id] = elements(await this.send(as, "POST", `${path}?uploads=`, { headers }), "UploadId");
    if (id === undefined) return;
    const upload = `uploadId=${encode(id)}`;
    await this.send(as, "PUT", `${path}?partNumber=1&${upload}`, { body });
    const part = `<Part><PartNumber>1</PartNumber><ETag>${hash("md5", body)}</ETag></Part>`;
    const completion = { body: `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>` };
    await this.send(as, completes ? "POST" : "DELETE", `${path}?${upload}`, completes ? completion : {});
  }

  /** What the steps have left behind, and how much of it is public. */
  async readAll(bucket: string): Promise<void> {
    await this.send(root, "GET", `/${bucket}?versions=`);
    for (const path of keys.map((key) => pathOf(bucket, key))) {
      for (const as of [root, "anonymous"] as const) await this.send(as, "GET", path);
      await this.send(root, "GET", `${path}?tagging=`);
    }
  }
}
