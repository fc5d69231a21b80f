import { type HttpResponse, Upload } from "tus-js-client";

export interface TusUploadOptions {
  /** Of the node that is asked. */
  readonly api: string;
  /** The value of `Authorization`. */
  readonly authorization: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly partBytes?: number;
  /** Waits before each new try; none: the first failure is the end. */
  readonly retryDelaysMs?: readonly number[];
  /** Goes on with this upload, where there is one. */
  readonly uploadUrl?: string;
  readonly onResponse?: (method: string, response: HttpResponse) => void;
}

/** Sends a file with the tus client that most people use; the last answer once it says that all is done. */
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
