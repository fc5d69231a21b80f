/** Wraps the body of a file upload in an `UploadBody` that uses the node's configured timeout and throttle. */

import type { Exchange } from "../exchange.ts";
import { declaredDigests } from "../headers/repr-digest.ts";
import type { ApiOptions } from "../options.ts";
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
