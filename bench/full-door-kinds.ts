import { request } from "undici";
import { basicAuth, type Credentials } from "../cli/local/cluster-api.ts";
import { signRequest } from "../test/api/s3/support/sign-request.ts";

const mib = 2 ** 20;
/** Each owner has a bucket with an object of 8 MiB and an unfinished upload in parts before the measurement. */
export const bucket = "full";
export const readName = `${bucket}/read`;
export const readBytes = 8 * mib;

export interface Owner {
  readonly credentials: Credentials;
  readonly uploadId: string;
}

/** The ports of the node. */
export interface Doors {
  readonly api: number;
  readonly s3: number;
}

/** One kind of request. */
export interface Kind {
  readonly name: string;
  readonly door: keyof Doors;
  /** The request line and header fields of the owner's n-th request. */
  readonly head: (owner: Owner, doors: Doors, number: number) => string;
  /** The part of the body that is sent. */
  readonly body: Uint8Array;
  /** Whether the client then stops, connected, instead of waiting for the answer. */
  readonly stops: boolean;
}

const nothing = new Uint8Array();
const bytes = (sizeBytes: number): Uint8Array => Buffer.alloc(sizeBytes, "deposito ");

interface RequestContext {
  readonly method: string;
  readonly path: (number: number) => string;
  readonly headers?: (number: number) => Readonly<Record<string, string | number>>;
}

function headOf(method: string, path: string, fields: Readonly<Record<string, string | number>>): string {
  const lines = Object.entries({ ...fields, connection: "close" }).map(([name, value]) => `${name}: ${value}\r\n`);
  return `${method} ${path} HTTP/1.1\r\n${lines.join("")}\r\n`;
}

/** Of a request to the API. */
function native({ method, path, headers }: RequestContext): Pick<Kind, "door" | "head"> {
  return {
    door: "api",
    head: ({ credentials }, _doors, number) =>
      headOf(method, path(number), { host: "n1", authorization: basicAuth(credentials), ...headers?.(number) }),
  };
}

/** Of a request as programs send it that speak S3. */
function signed(
  method: string,
  url: (number: number, owner: Owner) => string,
  sent: { readonly headers?: Readonly<Record<string, string>>; readonly body?: Uint8Array } = {},
): Pick<Kind, "door" | "head"> {
  return {
    door: "s3",
    head: (owner, { s3: port }, number) => {
      const path = url(number, owner);
      const asked = { method, url: path, ...sent, ...owner.credentials, port, nowMs: Date.now() };
      return headOf(method, path, signRequest(asked));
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
  native({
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

/** The longest allowed document, with few keys: parsing is measured, not deletion. */
const deletions = Buffer.from(
  `<Delete>${Array.from({ length: 10 }, (_, at) => `<Object><Key>gone/${at}</Key><Size>${"1 ".repeat(200_000)}</Size></Object>`).join("")}</Delete>`,
);

export const kinds: readonly Kind[] = [
  {
    name: "lists of 1,000 records",
    ...native({ method: "GET", path: () => "/v1/records?limit=1000" }),
    body: nothing,
    stops: false,
  },
  { name: "deposits of 60 KiB", ...put("small", 60 * 1024), body: bytes(60 * 1024), stops: false },
  { name: "deposits of 1 MiB", ...put("large", mib), body: bytes(mib), stops: false },
  { name: "deposits that stop in the middle", ...put("stopped", 4 * mib), body: bytes(700 * 1024), stops: true },
  {
    name: "uploads in parts of 1 MiB",
    ...native({
      method: "POST",
      path: () => "/v1/uploads",
      headers: (number) => ({ ...tus(number, mib), "content-length": mib }),
    }),
    body: bytes(mib),
    stops: false,
  },
  {
    name: "parts that stop in the middle",
    ...native({
      method: "POST",
      path: () => "/v1/uploads",
      headers: (number) => ({ ...tus(number, 4 * mib), "content-length": 4 * mib }),
    }),
    body: bytes(700 * 1024),
    stops: true,
  },
  {
    name: "retrievals of 1 MiB",
    ...native({
      method: "GET",
      path: () => `/v1/files/${readName}`,
      headers: (number) => {
        const start = (number % (readBytes / mib)) * mib;
        return { range: `bytes=${start}-${start + mib - 1}` };
      },
    }),
    body: nothing,
    stops: false,
  },
  {
    name: "readers that stop",
    ...native({ method: "GET", path: () => `/v1/files/${readName}` }),
    body: nothing,
    stops: true,
  },
  {
    name: "event streams that are not read",
    ...native({ method: "GET", path: () => "/v1/cluster/events" }),
    body: nothing,
    stops: true,
  },
  {
    name: "S3: objects of 1 MiB in chunks",
    ...signed("PUT", (number) => `/${bucket}/chunked/${number}`, { headers: chunked }),
    body: chunks,
    stops: false,
  },
  {
    name: "S3: parts of 1 MiB",
    ...signed("PUT", (number, { uploadId }) => `/${bucket}/parts?partNumber=${number + 1}&uploadId=${uploadId}`, {
      headers: unsigned(mib),
    }),
    body: bytes(mib),
    stops: false,
  },
  {
    name: "S3: deletions by 4 MiB of XML",
    ...signed("POST", () => `/${bucket}?delete=`, { headers: unsigned(deletions.length) }),
    body: deletions,
    stops: false,
  },
];

/** Begins an upload in parts, as programs do that speak S3. @throws when it is refused */
export async function beginUpload(credentials: Credentials, port: number): Promise<string> {
  const url = `/${bucket}/parts?uploads=`;
  const headers = signRequest({ method: "POST", url, ...credentials, port, nowMs: Date.now() });
  const answer = await request(`http://127.0.0.1:${port}${url}`, { method: "POST", headers });
  const text = await answer.body.text();
  const uploadId = /<UploadId>(.+)<\/UploadId>/.exec(text)?.[1];
  if (uploadId === undefined) throw new Error(`no upload was begun: ${text}`);
  return uploadId;
}
