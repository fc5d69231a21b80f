import type { Exchange } from "../exchange.ts";
import { declaredDigests } from "../headers/repr-digest.ts";
import type { ApiOptions } from "../options.ts";
import { UploadBody } from "./upload-body.ts";

/**
 * The body of a request that brings a file, or a part of one; `digests` are those that its reader does not check. The depot holds
 * each file against its limit, since an archive, a form and S3's chunks have more bytes than their files.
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
