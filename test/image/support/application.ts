/** Sends an application's S3 requests to a container, signed by curl. */

import assert from "node:assert/strict";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { Container } from "./container.ts";

/** An application's S3 settings. */
export interface Application {
  readonly key: readonly [id: string, secret: string];
  readonly bucket: string;
  /** `http://minio:9000` by default. */
  readonly endpoint?: string;
  readonly region?: string;
  /** Whether it puts the bucket into the host name. */
  readonly isVirtualHosted?: boolean;
}

export interface S3Request {
  readonly method?: "PUT";
  /** After the bucket: an object's key, or a query. */
  readonly path: string;
  readonly body?: string;
  readonly isAnonymous?: boolean;
}

/** Asserts the response's status, and returns its body. */
export async function send(
  container: Container,
  { key, bucket, endpoint = "http://minio:9000", region = "us-east-1", isVirtualHosted }: Application,
  { method, path, body, isAnonymous }: S3Request,
  status = 200,
): Promise<string> {
  const base = isVirtualHosted === true ? endpoint.replace("//", `//${bucket}.`) : `${endpoint}/${bucket}`;
  const signature = ["--aws-sigv4", `aws:amz:${region}:s3`, "--user", key.join(":")];
  const words = [
    ...`curl --silent --show-error --write-out %{http_code} --request ${method ?? "GET"}`.split(" "),
    ...(isAnonymous === true ? [] : [...signature, "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]),
    ...(method === undefined ? [] : ["--header", "Content-Type: text/plain", "--data-binary", body ?? ""]),
    `${base}/${path}`,
  ];
  const { output } = await container.job(words.map((word) => shellQuote(word)).join(" "));
  assert.equal(
    output.slice(-3),
    String(status),
    `${method ?? "GET"} ${base}/${path}: ${output}\n${container.output()}`,
  );
  return output.slice(0, -3);
}
