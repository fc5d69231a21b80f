/** S3's PostObject: a browser uploads a file from an HTML form, authorized by a signed policy in that form. */

import { createHmac } from "node:crypto";
import type { OutgoingHttpHeaders } from "node:http";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { checksumHeaders } from "../../../s3-format/object/checksums.ts";
import { fileNameOf } from "../../../s3-format/object/key.ts";
import { parseTagSet, taggingDocument } from "../../../s3-format/tagging.ts";
import { parseXml } from "../../../s3-format/xml/reader.ts";
import { xmlDocumentWithoutNamespace } from "../../../s3-format/xml/writer.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { ApiResponse, Exchange } from "../../exchange.ts";
import { ignoredEncryptionHeader } from "../../headers/encryption-headers.ts";
import { isMetadataHeader } from "../../headers/file-metadata.ts";
import { parseQuery } from "../../request-target.ts";
import { send } from "../../response.ts";
import { fileBody } from "../../transfer/file-body.ts";
import { admitAction } from "../auth/admit-action.ts";
import { requireAddObject } from "../auth/rights.ts";
import { parseCredential, signaturesMatch, signPolicy, unsignedPayload } from "../auth/signature-v4.ts";
import { verifyAnySigner } from "../auth/verify-signer.ts";
import { requireType } from "../body/declared-checksum.ts";
import { ObjectBody } from "../body/object-body.ts";
import { enforceCors } from "../cors/apply.ts";
import { requestContextOf, requireBucket, type S3Options } from "../exchange.ts";
import { parseObjectMetadata, toHeaders } from "../object/attributes.ts";
import { encryptionHeaders, reportEncryption, requestedEncryption } from "../object/encryption.ts";
import { attributesOf, etagOf, objectUrl } from "../object/info.ts";
import { checkLockHeaders } from "../object/lock.ts";
import { versionIdHeaders } from "../object/versions.ts";
import { prepareObjectAcl } from "../operations/acl.ts";
import { refuseUnsupportedHeaders } from "../operations/unsupported.ts";
import { presignedHeaders } from "../request/presigned-headers.ts";
import { resolveKey } from "../request/resolve-key.ts";
import { dropEmptyHeaders } from "../request/unread-inputs.ts";
import { requestIdHeader, sendEmpty } from "../response/send.ts";
import { uploadActions } from "../route-actions.ts";
import { checkFields, type PostPolicy, parsePostPolicy } from "./post-policy.ts";
import { type Form, readForm } from "./read-form.ts";

/** Whether the request posts a multipart form to a bucket. */
export function isFormUpload({ method, headers }: Exchange["request"], key: string): boolean {
  return method === "POST" && key === "" && /^multipart\/form-data\b/i.test(headers["content-type"] ?? "");
}

interface Admission {
  /** Admits the signer of the form's policy. */
  readonly signed: (grant: Grant) => Promise<void>;
  /** Admits the sender of a form without a policy. */
  readonly anonymous: () => Promise<Grant>;
}

/** Stores the form's file if its policy allows it, or if everyone may upload. */
export async function postObject(
  options: S3Options,
  exchange: Exchange,
  addressed: string,
  admit: Admission,
): Promise<void> {
  const { request, response } = exchange;
  const startMs = options.clock.monotonicMs();
  const requestBody = fileBody(options, exchange);
  const form = await readForm(request, requestBody);
  const encoded = form.fields.get("policy");
  const grant = await (encoded === undefined
    ? admit.anonymous()
    : authenticateForm(options, exchange, form.fields, encoded));
  if (encoded !== undefined) await admit.signed(grant);
  const bucket = grant.anonymous?.folder.slice(0, -1) ?? addressed;
  response.once("close", () => options.httpMetrics.countFileBytes("in", requestBody.receivedBytes));
  await enforceCors(options, exchange, { grant, bucket, isForm: true });
  const expandFilename = (value: string) => value.replaceAll("${filename}", () => form.fileName);
  const fields = new Map([...form.fields].map(([name, value]) => [name, expandFilename(value)]));
  fields.set("bucket", bucket);
  const policy = encoded === undefined ? undefined : parsePostPolicy(encoded, options.clock.wallMs());
  // The form's policy is checked against the field, as its author wrote it.
  const key = resolveKey(options, { grant, bucket, key: fields.get("key") ?? "" });
  response.locals.files = () => [{ name: prefixOf(bucket) + key }];
  if (key === "") throw new S3Error("InvalidArgument", "Bucket POST must contain a field named 'key'.");
  if (policy !== undefined) checkFields(policy, fields);
  const acl = fields.get("acl");
  const headerPairs = [
    ["content-type", form.fileType ?? ""],
    ...(acl ? [["x-amz-acl", acl] as const] : []),
    ...fields,
  ] as const;
  const headers = { ...toHeaders(headerPairs, formHeaderNames) };
  dropEmptyHeaders(headers);
  admitAction({ grant, bucket, key, query: new Map() }, uploadActions, headers);
  await requireBucket(options, { grant, bucket });
  requireAddObject({ grant, bucket, key });
  refuseUnsupportedHeaders(headers, encryptionHeaders);
  const outsideForm = { ...request.headers, ...presignedHeaders(parseQuery(exchange.target.query)) };
  const ignored = ignoredEncryptionHeader(outsideForm, headers);
  if (ignored !== undefined) throw new S3Error("InvalidArgument", `send ${ignored} as a field of the form`);
  const encryption = requestedEncryption(options, { headers, secure: request.secure });
  checkLockHeaders(options, { grant, bucket, key }, headers);
  await prepareObjectAcl(options, { grant, bucket, key, response }, headers);
  const metadata = parseObjectMetadata(headers, options.settings);
  const tagging = fields.get("tagging");
  const tagged = tagging === undefined ? {} : { tags: parseTagSet(parseXml(tagging, taggingDocument).TagSet) };
  const file = watchCredentials(policy === undefined ? form.file : enforceSizeRange(form, policy), response);
  // Content-Length covers the whole form, so the size of the file is unknown.
  const framing = { ...headers, "content-length": undefined, "transfer-encoding": "chunked" };
  const body = new ObjectBody({ headers: framing, payload: unsignedPayload, signing: undefined, bytes: file });
  requireType(headers, body.algorithm && "bytes");
  const { record } = await options.service.deposit({
    name: fileNameOf({ bucket, key }),
    body,
    declaredBytes: undefined,
    declaredSha256: undefined,
    metadata: { ...metadata, attributes: { ...metadata.attributes, ...tagged } },
    encryption,
    computedAttributes: () => body.computedAttributes,
    preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
    version: { isNew: true, via: "form" },
    expectsContinue: false,
    ...requestContextOf({ grant, response }),
    sendContinue: () => undefined,
  });
  options.latencies.recordDeposit(options.clock.monotonicMs() - startMs - requestBody.clientWaitMs);
  const described = {
    ...versionIdHeaders(options, { grant }, record),
    ...checksumHeaders(attributesOf(options, record, encryption?.key).checksum),
  };
  reportEncryption(options, { request: { headers }, response }, record.blob.seal);
  sendPostResponse(exchange, { bucket: addressed, key, tag: etagOf(options, record), described }, fields);
}

/** Matches the form fields that act as request headers. */
const formHeaderNames = {
  test: (name: string) => /^(?:cache-control|content-.*|expires|x-amz-.*)$/.test(name) || isMetadataHeader(name),
};

/** Verifies the policy's signature and returns the signer's grant. Accepts version 4, and version 2 for older pages. */
async function authenticateForm(
  options: S3Options,
  exchange: Exchange,
  fields: ReadonlyMap<string, string>,
  policy: string,
): Promise<Grant> {
  const refuse = (reason: string) => new S3Error("InvalidArgument", `the form's signature ${reason}`);
  const credential = fields.get("x-amz-credential");
  const parsed = credential === undefined ? undefined : parseCredential(credential, refuse);
  const accessKey = parsed?.accessKey ?? fields.get("awsaccesskeyid");
  const signature = fields.get(parsed === undefined ? "signature" : "x-amz-signature");
  if (accessKey === undefined || signature === undefined) throw refuse("is missing");
  const token = fields.get("x-amz-security-token");
  const { grant } = await verifyAnySigner(options, exchange, { accessKey, token }, (secret) => {
    const expected =
      parsed === undefined
        ? createHmac("sha1", secret).update(policy).digest("base64")
        : signPolicy(secret, parsed.scope, policy);
    if (!signaturesMatch(signature, expected))
      throw new S3Error("SignatureDoesNotMatch", "the signature of the policy does not match: check the secret key", {
        AWSAccessKeyId: accessKey,
      });
  });
  return grant;
}

/**
 * Checks that the credentials stay valid during the upload. Other request bodies do this themselves, but a form's body
 * is opened before its signer is known.
 */
async function* watchCredentials(
  file: AsyncIterable<Uint8Array>,
  { locals: { access } }: ApiResponse,
): AsyncGenerator<Uint8Array> {
  const stopWatching = access?.watch();
  try {
    yield* file;
    await access?.confirm();
  } finally {
    stopWatching?.();
  }
}

async function* enforceSizeRange({ file }: Form, { minBytes, maxBytes }: PostPolicy): AsyncGenerator<Uint8Array> {
  let sizeBytes = 0;
  for await (const chunk of file) {
    sizeBytes += chunk.byteLength;
    if (sizeBytes > maxBytes)
      throw new S3Error("EntityTooLarge", "Your proposed upload exceeds the maximum allowed size").toServiceError();
    yield chunk;
  }
  if (sizeBytes < minBytes)
    throw new S3Error(
      "EntityTooSmall",
      "Your proposed upload is smaller than the minimum allowed size",
    ).toServiceError();
}

function sendPostResponse(
  exchange: Exchange,
  {
    bucket,
    key,
    tag,
    described,
  }: {
    readonly bucket: string;
    readonly key: string;
    readonly tag: string;
    readonly described: OutgoingHttpHeaders;
  },
  fields: ReadonlyMap<string, string>,
): void {
  const ETag = `"${tag}"`;
  const redirect = URL.parse(fields.get("success_action_redirect") ?? fields.get("redirect") ?? "");
  if (redirect !== null && /^https?:$/.test(redirect.protocol)) {
    for (const [name, value] of Object.entries({ bucket, key, etag: ETag })) redirect.searchParams.set(name, value);
    return sendEmpty(exchange, 303, { ...described, Location: redirect.href, ETag });
  }
  const status = fields.get("success_action_status");
  const path = key.split("/").map(encodeURIComponent).join("/");
  const Location = objectUrl(exchange.request, `${exchange.target.path.replace(/\/$/, "")}/${path}`);
  if (status !== "201") return sendEmpty(exchange, status === "200" ? 200 : 204, { ...described, Location, ETag });
  const headers = { "Content-Type": "application/xml", ...requestIdHeader(exchange), ...described, Location, ETag };
  send(exchange, {
    status: 201,
    headers,
    body: xmlDocumentWithoutNamespace("PostResponse", { Location, Bucket: bucket, Key: key, ETag }),
  });
}
