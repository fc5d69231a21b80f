/** Subscribes a bucket of a real cluster to a webhook, as a user does through S3. */

import assert from "node:assert/strict";
import { signRequest } from "../api/s3/support/sign-request.ts";

interface Owner {
  /** The S3 port, on 127.0.0.1. */
  readonly port: number;
  readonly clientId: string;
  readonly secret: string;
}

/** Creates the bucket, and subscribes it to every creation and removal. */
export async function subscribeBucket(owner: Owner, bucket: string, arn: string): Promise<void> {
  const put = async (url: string, body: string) => {
    const headers = signRequest({ ...owner, method: "PUT", url, body, nowMs: Date.now() });
    const response = await fetch(`http://127.0.0.1:${owner.port}${url}`, { method: "PUT", headers, body });
    assert.equal(response.status, 200, await response.text());
  };
  const events = "<Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>";
  const rule = `<QueueConfiguration><Queue>${arn}</Queue>${events}</QueueConfiguration>`;
  await put(`/${bucket}`, "");
  await put(`/${bucket}?notification=`, `<NotificationConfiguration>${rule}</NotificationConfiguration>`);
}
