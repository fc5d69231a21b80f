/** S3 load for a rolling upgrade. Each request goes to the next node, so that both releases work on the same upload. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { Credentials } from "../../cli/local/cluster-api.ts";
import { signRequest, type UnsignedRequest } from "../api/s3/support/sign-request.ts";
import type { Cluster } from "../support/cluster.ts";
import type { OtherLoad } from "../support/rolling-upgrade.ts";
import { sha256Of } from "../support/sha256.ts";

type S3Request = Pick<UnsignedRequest, "method" | "url" | "headers" | "body">;

const minPartBytes = 5 * 2 ** 20;
/** Limits what the load stores on a fast machine. */
const roundPauseMs = 1000;

/** Sends a request, and fails unless it gets `status`. Repeats it after a 503, which any election may cause. */
export async function sendS3(cluster: Cluster, node: string, key: Credentials, request: S3Request, status = 200) {
  const { method, url, body = null } = request;
  const port = cluster.node(node).node.s3?.port ?? assert.fail(`${node} does not serve S3`);
  const description = `${method} ${url} through ${node}`;
  return await cluster.eventually(description, async () => {
    const headers = signRequest({ ...key, ...request, port, nowMs: Date.now() });
    const response = await fetch(`http://127.0.0.1:${port}${url}`, { method, headers, body });
    const bytes = Buffer.from(await response.arrayBuffer());
    const text = bytes.toString("utf8", 0, 1000);
    if (response.status === 503 && /ServiceUnavailable.*retry/.test(text)) return undefined;
    assert.equal(response.status, status, `${description}: ${response.status} ${text}`);
    return { headers: response.headers, bytes, text };
  });
}

/** Writes to the buckets `plain` and `encrypted`, as a user whose policy denies their folder `denied/`. */
export class S3Load implements OtherLoad {
  static readonly buckets = ["plain", "encrypted"];
  /** The SHA-256 of each acknowledged object, by `bucket/key`. */
  readonly acknowledged = new Map<string, string>();
  readonly #cluster: Cluster;
  readonly #user: Credentials;
  #nodes: readonly string[] = [];
  #requestCount = 0;
  #roundCount = 0;
  #isStopped = false;
  #running = Promise.resolve();

  constructor(cluster: Cluster, user: Credentials) {
    this.#cluster = cluster;
    this.#user = user;
  }

  start(nodes: readonly string[]): this {
    this.#nodes = nodes;
    this.#running = this.#run();
    // `nextRound` and `stop` report the failure.
    this.#running.catch(() => (this.#isStopped = true));
    return this;
  }

  async nextRound(): Promise<void> {
    const wanted = this.#roundCount + 2;
    await this.#cluster.eventually("S3 requests continue", async () => {
      if (this.#isStopped) await this.#running;
      return this.#roundCount >= wanted || undefined;
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async assertIntact(name: string, node: string): Promise<void> {
    const { bytes, headers } = await sendS3(this.#cluster, node, this.#user, { method: "GET", url: `/${name}` });
    assert.deepEqual(
      { name, node, sha256: sha256Of(bytes), isEncrypted: headers.has("x-amz-server-side-encryption") },
      { name, node, sha256: this.acknowledged.get(name), isEncrypted: name.startsWith("encrypted/") },
    );
  }

  async #run(): Promise<void> {
    const lasting = await Promise.all(S3Load.buckets.map((bucket) => this.#startUpload(`${bucket}/lasting`)));
    while (!this.#isStopped) {
      for (const bucket of S3Load.buckets) await this.#write(bucket);
      this.#roundCount++;
      await delay(roundPauseMs);
    }
    for (const finish of lasting) await finish();
  }

  async #write(bucket: string): Promise<void> {
    const finish = await this.#startUpload(`${bucket}/multipart-${this.#roundCount}`);
    const [name, body] = [`${bucket}/small-${this.#roundCount}`, randomBytes(2000)];
    await this.#send({ method: "PUT", url: `/${name}`, body });
    await this.#acknowledge(name, body);
    await this.#send({ method: "PUT", url: `/${bucket}/denied/file`, body }, 403);
    await finish();
  }

  /** Sends the first part. The returned function sends the last one, and completes the upload. */
  async #startUpload(name: string): Promise<() => Promise<void>> {
    const { text } = await this.#send({ method: "POST", url: `/${name}?uploads=` });
    const url = `/${name}?uploadId=${/<UploadId>(.*)<\/UploadId>/.exec(text)?.[1]}`;
    const sendPart = async (number: number, body: Buffer) => {
      // A signed part has the same kind of digest at every level.
      const headers = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
      const part = await this.#send({ method: "PUT", url: `${url}&partNumber=${number}`, headers, body });
      return `<Part><PartNumber>${number}</PartNumber><ETag>${part.headers.get("etag")}</ETag></Part>`;
    };
    const [first, last] = [randomBytes(minPartBytes), randomBytes(100_000)];
    const firstElement = await sendPart(1, first);
    return async () => {
      const body = `<CompleteMultipartUpload>${firstElement}${await sendPart(2, last)}</CompleteMultipartUpload>`;
      assert.match((await this.#send({ method: "POST", url, body })).text, /<CompleteMultipartUploadResult/);
      await this.#acknowledge(name, Buffer.concat([first, last]));
    };
  }

  async #acknowledge(name: string, bytes: Buffer): Promise<void> {
    this.acknowledged.set(name, sha256Of(bytes));
    await this.assertIntact(name, this.#nextNode());
  }

  #send(request: S3Request, status?: number) {
    return sendS3(this.#cluster, this.#nextNode(), this.#user, request, status);
  }

  #nextNode(): string {
    return this.#nodes[this.#requestCount++ % this.#nodes.length] ?? assert.fail("no node takes requests");
  }
}
