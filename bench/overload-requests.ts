/**
 * The kinds of HTTP API and S3 requests with which `overload.ts` floods a node, including requests that stall midway.
 */

import { request } from "undici";
import { basicAuth, type Credentials } from "../cli/local/cluster-api.ts";
import { signRequest } from "../test/api/s3/support/sign-request.ts";

const mib = 2 ** 20;
/** Before the measurement, each owner gets this bucket, with an 8 MiB object and an unfinished multipart upload. */
export const bucket = "full";
export const readName = `${bucket}/read`;
export const readBytes = 8 * mib;

export interface Owner {
  readonly credentials: Credentials;
  readonly uploadId: string;
}

/** The ports of the node. */
export interface Ports {
  readonly api: number;
  readonly s3: number;
}

/** One kind of request. */
export interface RequestKind {
  readonly name: string;
  readonly protocol: keyof Ports;
  /** The request line and header fields of the owner's n-th request. */
  readonly head: (owner: Owner, ports: Ports, number: number) => string;
  /** The part of the body that is sent. */
  readonly body: Uint8Array;
  /** Whether the client then stalls with the connection open, instead of waiting for the response. */
  readonly stalls: boolean;
}

const emptyBody = new Uint8Array();
const bytes = (sizeBytes: number): Uint8Array => Buffer.alloc(sizeBytes, "deposito ");

interface HttpRequest {
  readonly method: string;
  readonly path: (number: number) => string;
  readonly headers?: (number: number) => Readonly<Record<string, string | number>>;
}

function headOf(method: string, path: string, fields: Readonly<Record<string, string | number>>): string {
  const lines = Object.entries({ ...fields, connection: "close" }).map(([name, value]) => `${name}: ${value}\r\n`);
  return `${method} ${path} HTTP/1.1\r\n${lines.join("")}\r\n`;
}

/** Builds the head of an HTTP API request. */
function httpRequest({ method, path, headers }: HttpRequest): Pick<RequestKind, "protocol" | "head"> {
  return {
    protocol: "api",
    head: ({ credentials }, _ports, number) =>
      headOf(method, path(number), { host: "n1", authorization: basicAuth(credentials), ...headers?.(number) }),
  };
}

/** Builds the head of a signed S3 request. */
function s3Request(
  method: string,
  url: (number: number, owner: Owner) => string,
  options: { readonly headers?: Readonly<Record<string, string>>; readonly body?: Uint8Array } = {},
): Pick<RequestKind, "protocol" | "head"> {
  return {
    protocol: "s3",
    head: (owner, { s3: port }, number) => {
      const path = url(number, owner);
      const unsignedRequest = { method, url: path, ...options, ...owner.credentials, port, nowMs: Date.now() };
      return headOf(method, path, signRequest(unsignedRequest));
    },
  };
}

const tus = (number: number, sizeBytes: number) => ({
  "tus-resumable": "1.0.0",
  "upload-length": sizeBytes,
  "upload-metadata": `name ${Buffer.from(`parts/${number}`).toString("base64")}`,
  "content-type": "application/offset+octet-stream",
});

const put = (folder: string, sizeBytes: number) =>
  httpRequest({
    method: "PUT",
    path: (number) => `/v1/files/${folder}/${number}`,
    headers: () => ({ "content-length": sizeBytes }),
  });

const chunks = Buffer.concat([Buffer.from("100000\r\n"), bytes(mib), Buffer.from("\r\n0\r\n\r\n")]);
const chunked = {
  "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
  "x-amz-decoded-content-length": String(mib),
  "content-encoding": "aws-chunked",
  "content-length": String(chunks.length),
};
const unsigned = (sizeBytes: number) => ({
  "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
  "content-length": String(sizeBytes),
});

/** The longest allowed document. Only parsing is measured: the node then refuses the sizes with `MalformedXML`. */
const deletions = Buffer.from(
  `<Delete>${Array.from({ length: 10 }, (_, at) => `<Object><Key>gone/${at}</Key><Size>${"1 ".repeat(200_000)}</Size></Object>`).join("")}</Delete>`,
);

export const requestKinds: readonly RequestKind[] = [
  {
    name: "lists of 1,000 records",
    ...httpRequest({ method: "GET", path: () => "/v1/records?limit=1000" }),
    body: emptyBody,
    stalls: false,
  },
  { name: "deposits of 60 KiB", ...put("small", 60 * 1024), body: bytes(60 * 1024), stalls: false },
  { name: "deposits of 1 MiB", ...put("large", mib), body: bytes(mib), stalls: false },
  { name: "deposits that stop in the middle", ...put("stopped", 4 * mib), body: bytes(700 * 1024), stalls: true },
  {
    name: "uploads in parts of 1 MiB",
    ...httpRequest({
      method: "POST",
      path: () => "/v1/uploads",
      headers: (number) => ({ ...tus(number, mib), "content-length": mib }),
    }),
    body: bytes(mib),
    stalls: false,
  },
  {
    name: "parts that stop in the middle",
    ...httpRequest({
      method: "POST",
      path: () => "/v1/uploads",
      headers: (number) => ({ ...tus(number, 4 * mib), "content-length": 4 * mib }),
    }),
    body: bytes(700 * 1024),
    stalls: true,
  },
  {
    name: "retrievals of 1 MiB",
    ...httpRequest({
      method: "GET",
      path: () => `/v1/files/${readName}`,
      headers: (number) => {
        const start = (number % (readBytes / mib)) * mib;
        return { range: `bytes=${start}-${start + mib - 1}` };
      },
    }),
    body: emptyBody,
    stalls: false,
  },
  {
    name: "readers that stop",
    ...httpRequest({ method: "GET", path: () => `/v1/files/${readName}` }),
    body: emptyBody,
    stalls: true,
  },
  {
    name: "event streams that are not read",
    ...httpRequest({ method: "GET", path: () => "/v1/cluster/events" }),
    body: emptyBody,
    stalls: true,
  },
  {
    name: "S3: objects of 1 MiB in chunks",
    ...s3Request("PUT", (number) => `/${bucket}/chunked/${number}`, { headers: chunked }),
    body: chunks,
    stalls: false,
  },
  {
    name: "S3: parts of 1 MiB",
    ...s3Request("PUT", (number, { uploadId }) => `/${bucket}/parts?partNumber=${number + 1}&uploadId=${uploadId}`, {
      headers: unsigned(mib),
    }),
    body: bytes(mib),
    stalls: false,
  },
  {
    name: "S3: deletions by 4 MiB of XML",
    ...s3Request("POST", () => `/${bucket}?delete=`, { headers: unsigned(deletions.length) }),
    body: deletions,
    stalls: false,
  },
];

/** Creates an S3 multipart upload and returns its id. @throws if the node refuses it */
export async function createUpload(credentials: Credentials, port: number): Promise<string> {
  const url = `/${bucket}/parts?uploads=`;
  const headers = signRequest({ method: "POST", url, ...credentials, port, nowMs: Date.now() });
  const response = await request(`http://127.0.0.1:${port}${url}`, { method: "POST", headers });
  const text = await response.body.text();
  const uploadId = /<UploadId>(.+)<\/UploadId>/.exec(text)?.[1];
  if (uploadId === undefined) throw new Error(`could not create a multipart upload: ${text}`);
  return uploadId;
}
