/** Sends concurrent S3 requests with binary bodies to a local port, where MinIO or deposito may listen. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { Agent, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { buffer } from "node:stream/consumers";
import { signRequest } from "../../api/s3/support/sign-request.ts";

export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

export interface RequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** The root key, if left out. */
  readonly as?: Credentials | "anonymous";
}

export interface S3Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
}

export const root: Credentials = { clientId: "the-root-user", secret: "the-root-password" };

export class S3Port {
  readonly port: number;
  readonly url: string;
  readonly #agent = new Agent({ keepAlive: true });

  constructor(port: number) {
    this.port = port;
    this.url = `http://127.0.0.1:${port}`;
  }

  /** `url` is the path and the query, exactly as sent. */
  async send(
    method: string,
    url: string,
    { headers: given = {}, body = "", as = root }: RequestOptions = {},
  ): Promise<S3Response> {
    const { port } = this;
    // Settings and locked buckets need the digest.
    const headers =
      method === "PUT" || body.length > 0
        ? { "content-md5": createHash("md5").update(body).digest("base64"), ...given }
        : given;
    const fields =
      as === "anonymous" ? headers : signRequest({ ...as, method, url, headers, body, port, nowMs: Date.now() });
    const sent = request({ host: "127.0.0.1", port, method, path: url, headers: fields, agent: this.#agent });
    const [response] = (await once(sent.end(Buffer.from(body)), "response")) as [IncomingMessage];
    sent.on("error", () => undefined); // a refusal may close the connection while the body is being sent
    // MinIO closes a connection after some refusals, and does not say so.
    if ((response.statusCode ?? 0) >= 400) sent.shouldKeepAlive = false;
    const bytes = await buffer(response);
    return { status: response.statusCode ?? 0, headers: response.headers, bytes };
  }

  /** Sends a request that must succeed. */
  async call(method: string, url: string, options: RequestOptions = {}): Promise<S3Response> {
    const response = await this.send(method, url, options);
    if (response.status >= 300) assert.fail(`${method} ${url}: ${response.status} ${response.bytes.toString()}`);
    return response;
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** The path of an object, encoded as the AWS SDKs do. */
export function pathOf(bucket: string, key: string): string {
  return `/${bucket}/${key.split("/").map(encode).join("/")}`;
}

export function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`);
}
