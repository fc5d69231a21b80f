/** Wraps a request's body in an `UploadBody` that uses the node's configured timeout. */

import type { Exchange } from "../exchange.ts";
import { declaredDigests } from "../headers/repr-digest.ts";
import type { ApiOptions } from "../options.ts";
import type { UploadBodyOptions } from "./upload-body.ts";
import { UploadBody } from "./upload-body.ts";

/**
 * Returns the body of a request that uploads a file or a part of one. `digests` are those that the caller does not
 * verify itself. The service, not this body, enforces the file size limit, because archives, forms and S3's chunked
 * encoding are larger than the files they contain.
 */
export function fileBody(
  { config: { limits }, clock }: ApiOptions,
  { request, response, throttle }: Exchange,
  digests = declaredDigests(request.headers),
): UploadBody {
  return new UploadBody({
    request,
    response,
    idleMs: limits.uploadIdleMs,
    clock,
    throttle,
    digests,
    access: response.locals.access,
  });
}

/** Returns the body of a request that carries a document. `tooLarge` is the error for one above `maxBytes`. */
export function documentBody(
  { request, response, clock }: Exchange,
  idleMs: number,
  limit: NonNullable<UploadBodyOptions["limit"]>,
  digests?: UploadBodyOptions["digests"],
): UploadBody {
  return new UploadBody({ request, response, clock, access: response.locals.access, idleMs, limit, digests });
}
