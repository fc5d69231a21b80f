/** Uploads files with tus-js-client, the most widely used tus client. */

import { type HttpResponse, Upload } from "tus-js-client";

export interface TusUploadOptions {
  /** The API URL of the node. */
  readonly api: string;
  /** The value of `Authorization`. */
  readonly authorization: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly partBytes?: number;
  /** The delay before each retry. Default: no retries. */
  readonly retryDelaysMs?: readonly number[];
  /** The URL of an existing upload to resume. */
  readonly uploadUrl?: string;
  readonly onResponse?: (method: string, response: HttpResponse) => void;
}

/** Uploads a file, and resolves with the last response once the client reports success. */
export function tusUpload(bytes: Buffer, options: TusUploadOptions): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const upload = new Upload(bytes, {
      endpoint: `${options.api}/v1/uploads`,
      uploadUrl: options.uploadUrl ?? null,
      headers: { Authorization: options.authorization },
      metadata: { ...options.metadata },
      chunkSize: options.partBytes ?? Number.POSITIVE_INFINITY,
      retryDelays: [...(options.retryDelaysMs ?? [])],
      onAfterResponse: (request, response) => options.onResponse?.(request.getMethod(), response),
      onError: reject,
      onSuccess: ({ lastResponse }) => resolve(lastResponse),
    });
    upload.start();
  });
}
