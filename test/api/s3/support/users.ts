/** A user whose rights a test changes, on a node that serves both APIs. */

import assert from "node:assert/strict";
import type { Action } from "../../../../node/catalog/model/rights.ts";
import { openBuckets } from "./buckets.ts";
import type { S3RequestOptions, S3Response } from "./s3-client.ts";

export interface SendOptions extends Omit<S3RequestOptions, "body"> {
  /** An object is sent as JSON. */
  readonly body?: string | object | undefined;
}

/** Sends `METHOD path`. A path that starts with `/v1/` goes to the HTTP API, and any other to S3. */
export type Send = (line: string, options?: SendOptions) => Promise<S3Response>;

export async function openWithUser(nodes = 1) {
  const buckets = await openBuckets(undefined, nodes);
  const { cluster, service, s3, api } = buckets;
  const as = { clientId: "alice", secret: "the password of alice" };
  await service.users.add(cluster.grant, { name: as.clientId, password: as.secret });
  const send: Send = (line, { body = "", headers = {}, ...options } = {}) => {
    const [method = "", path = ""] = line.split(" ");
    const content =
      typeof body === "string"
        ? { body, headers }
        : { body: JSON.stringify(body), headers: { "content-type": "application/json", ...headers } };
    return (path.startsWith("/v1/") ? api : s3).request(method, path, { ...options, ...content });
  };
  /** Sends a request with the client's own secret, and asserts that it succeeds. */
  const owner: Send = async (line, options) => {
    const response = await send(line, options);
    assert.ok(response.status < 300, `${line}: ${response.status} ${response.text}`);
    return response;
  };
  const user: Send = (line, options) => send(line, { ...options, as });
  return {
    ...buckets,
    as,
    owner,
    user,
    /** Replaces the user's rights. */
    async allow(actionsByPrefix: Readonly<Record<string, readonly Action[]>>) {
      const rights = Object.entries(actionsByPrefix).map(([prefix, actions]) => ({ prefix, actions }));
      await service.users.set(cluster.grant, as.clientId, { rights });
    },
  };
}
