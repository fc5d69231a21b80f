/**
 * S3's `x-amz-server-side-encryption` headers: what a request asks for, the customer's key that it brings (SSE-C), and
 * what a response reports.
 */

import { hash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import type { FileRecord, SealKind } from "../../../catalog/model/types.ts";
import { requireKey } from "../../../encryption/digests.ts";
import { FileKey, keyBytes } from "../../../encryption/file-key.ts";
import type { FileEncryption } from "../../../encryption/types.ts";
import { algorithmByKind, keyArnPrefix, parseServerKind } from "../../../s3-format/bucket/encryption.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import type { Exchange } from "../../exchange.ts";
import { varyBy } from "../../response.ts";
import { needsKey } from "../../transfer/send-file.ts";
import type { S3Options } from "../exchange.ts";
import { headerValue } from "../request/header-value.ts";

const algorithmHeader = "x-amz-server-side-encryption";
const keyIdHeader = `${algorithmHeader}-aws-kms-key-id`;
const bucketKeyHeader = `${algorithmHeader}-bucket-key-enabled`;
const customerPrefix = `${algorithmHeader}-customer-`;
const sourcePrefix = "x-amz-copy-source-server-side-encryption-customer-";
const customerSuffixes = ["algorithm", "key", "key-md5"];

/** The headers that the operations which store an object read. */
export const encryptionHeaders: readonly string[] = [
  algorithmHeader,
  keyIdHeader,
  bucketKeyHeader,
  ...[customerPrefix, sourcePrefix].flatMap((prefix) => customerSuffixes.map((suffix) => prefix + suffix)),
];

/** Whether the header's value is a customer's key, of which nothing may be kept. */
export function isCustomerKeyHeader(name: string): boolean {
  return name === `${customerPrefix}key` || name === `${sourcePrefix}key`;
}

type Options = Pick<S3Options, "service">;
/** A form passes its fields as `headers`. */
type Request = Pick<Exchange["request"], "headers" | "secure">;

/**
 * The encryption that a write asks for.
 * @throws {S3Error} `InvalidArgument`, `InvalidRequest`; as `parseServerKind` and `ClusterKeys.current` do
 */
export function requestedEncryption(options: Options, request: Request): FileEncryption | undefined {
  const { headers } = request;
  const algorithm = headerValue(headers[algorithmHeader]);
  const keyId = headerValue(headers[keyIdHeader]);
  // A bucket key saves calls to a key service. Nodes make none, so both values hold.
  if (!/^(?:true|false)$/i.test(String(headers[bucketKeyHeader] ?? false)))
    throw new S3Error("InvalidArgument", `${bucketKeyHeader} must be true or false`);
  if (!("x-amz-copy-source" in headers) && hasCustomerHeaders(headers, sourcePrefix))
    throw new S3Error("InvalidArgument", `${sourcePrefix}key needs x-amz-copy-source`);
  if (algorithm === undefined && keyId === undefined) {
    const key = parseCustomerKey(request, customerPrefix);
    return key && { kind: "customer", key };
  }
  if (hasCustomerHeaders(headers, customerPrefix))
    throw new S3Error("InvalidArgument", `send either ${algorithmHeader} or a customer's key (SSE-C), not both`);
  const kind = parseServerKind(algorithm, keyId, () => requireKeyName(options));
  return { kind, key: options.service.clusterKeys.current() };
}

/** @throws as `ClusterKeys.current` does */
export function requireKeyName({ service: { clusterKeys } }: Options): string | undefined {
  // A cluster without a key has a better refusal than that of an unknown name.
  clusterKeys.current();
  return clusterKeys.name;
}

/**
 * The customer's key for reading an object, or with `of` the source of a copy. Undefined if the object needs none.
 * @throws {S3Error} `InvalidArgument`, `InvalidRequest`; as `requireKey` does
 */
export function keyToRead(
  { service }: Options,
  request: Exchange["request"],
  { blob: { seal } }: Pick<FileRecord, "blob">,
  of: "object" | "source" = "object",
): FileKey | undefined {
  // Amazon refuses these with any read. Programs that send them with every request could always read plain objects here.
  if (of === "object" && seal !== undefined && (algorithmHeader in request.headers || keyIdHeader in request.headers))
    throw new S3Error("InvalidArgument", `${algorithmHeader} is only for writes: leave it out`);
  const key = parseCustomerKey(request, of === "object" ? customerPrefix : sourcePrefix);
  if (key !== undefined && seal?.kind !== "customer")
    throw new S3Error("InvalidRequest", `the ${of} is not encrypted with a customer's key (SSE-C): leave the key out`);
  if (seal !== undefined && needsKey(request, seal)) requireKey(service.clusterKeys, seal, key);
  return key;
}

function hasCustomerHeaders(headers: IncomingHttpHeaders, prefix: string): boolean {
  return encryptionHeaders.some((name) => name in headers && name.startsWith(prefix));
}

function parseCustomerKey(request: Request, prefix: string): FileKey | undefined {
  const { headers } = request;
  if (!hasCustomerHeaders(headers, prefix)) return undefined;
  if (!request.secure)
    throw new S3Error(
      "InvalidRequest",
      "a customer's key (SSE-C) must be sent over HTTPS; if a proxy ends TLS, list it in the setting trustedProxies",
    );
  const [algorithm, encoded = "", md5] = customerSuffixes.map((suffix) => headerValue(headers[prefix + suffix]));
  if (algorithm !== "AES256") throw new S3Error("InvalidArgument", `${prefix}algorithm must be AES256`);
  const key = Buffer.from(encoded, "base64");
  if (key.length !== keyBytes) throw new S3Error("InvalidArgument", `${prefix}key must be ${keyBytes} bytes in Base64`);
  if (md5 !== hash("md5", key, "base64"))
    throw new S3Error("InvalidArgument", `${prefix}key-md5 must be the MD5 of the key, in Base64`);
  return new FileKey(key);
}

/** Says in the response how the object is encrypted. A response that may start early needs this before its work. */
export function reportEncryption(
  { service }: Options,
  { request, response }: { readonly request: Pick<Request, "headers"> } & Pick<Exchange, "response">,
  encryption: { readonly kind: SealKind } | undefined,
): void {
  if (encryption === undefined || response.headersSent) return;
  const { kind } = encryption;
  if (kind === "customer") {
    const md5 = request.headers[`${customerPrefix}key-md5`];
    // A shared cache would otherwise give the plain bytes to requests without the key.
    varyBy(response, `${customerPrefix}key`);
    response.setHeader(`${customerPrefix}algorithm`, "AES256");
    if (md5 !== undefined) response.setHeader(`${customerPrefix}key-MD5`, md5);
    return;
  }
  response.setHeader(algorithmHeader, algorithmByKind[kind]);
  const { name } = service.clusterKeys;
  if (kind === "kms" && name !== undefined) response.setHeader(keyIdHeader, keyArnPrefix + name);
}
