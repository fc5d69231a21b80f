/**
 * Lets the API port serve share links, which are presigned S3 requests (`s3.linksOnApiPort`). Behind a port mapping,
 * the node cannot know at which port users reach S3, but each user has just shown how they reach the API.
 */

import type { IncomingMessage, Server, ServerResponse } from "node:http";

/** A link names its file in the bucket of all files. No route of the HTTP API begins like that. */
const linkTarget = /^\/all-files\/[^?]+\?(?:.*&)?X-Amz-Signature=/;

export class ShareLinks {
  #s3: Server | undefined;
  readonly #passed = new WeakSet<IncomingMessage>();

  /** Sets the S3 server that responds to the links. */
  attach(s3: Server): void {
    this.#s3 = s3;
  }

  /** Whether the request arrived at the API port, whose host names no bucket. */
  hasPassed(request: IncomingMessage): boolean {
    return this.#passed.has(request);
  }

  /** Passes a request for a share link to the S3 server. Returns false for any other request. */
  readonly serve = (request: IncomingMessage, response: ServerResponse): boolean => {
    const isLink = (request.method === "GET" || request.method === "HEAD") && linkTarget.test(request.url ?? "");
    if (isLink) this.#passed.add(request);
    return isLink && this.#s3?.emit("request", request, response) === true;
  };
}
