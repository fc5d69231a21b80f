import { createHmac } from "node:crypto";
import type { OutgoingHttpHeaders } from "node:http";
import type { Grant } from "../../../depot/grant.ts";
import type { Exchange, Reply } from "../../exchange.ts";
import { fileBody } from "../../file-body.ts";
import { isTermField } from "../../file-terms.ts";
import { send } from "../../reply.ts";
import { requestIdField, sendNothing } from "../answer.ts";
import { fieldsFrom, objectTerms } from "../attributes.ts";
import { S3Error } from "../errors.ts";
import { askedBy, fileNameOf, prefixOf, requireBucket, type S3Options } from "../exchange.ts";
import { addressOf } from "../object-address.ts";
import { ObjectBody } from "../object-body.ts";
import { tagOf } from "../object-facts.ts";
import { allowLock } from "../object-lock.ts";
import { versionIdFields } from "../object-version.ts";
import { allowPublic } from "../operations/acl.ts";
import { taggingDocument, tagsOf } from "../operations/tagging.ts";
import { refuseUnmet } from "../operations/unmet-wishes.ts";
import { mayAddObject } from "../rights.ts";
import { matches, parseCredential, signPolicy, unsignedPayload } from "../signature.ts";
import { plainDocument } from "../xml.ts";
import { parseXml } from "../xml-reader.ts";
import { checkFields, type Policy, parsePolicy } from "./policy.ts";
import { type Form, readForm } from "./read-form.ts";

/** Whether a browser sends a form to a bucket. */
export function isForm({ method, headers }: Exchange["request"], key: string): boolean {
  return method === "POST" && key === "" && /^multipart\/form-data\b/i.test(headers["content-type"] ?? "");
}

/** PostObject: a form that a page shows brings a file, as far as the policy in it allows. `enter` is told who signed that. */
export async function postObject(
  options: S3Options,
  exchange: Exchange,
  bucket: string,
  enter: (grant: Grant) => void,
): Promise<void> {
  const { request, response } = exchange;
  const beganMs = options.clock.monotonicMs();
  const sent = fileBody(options, exchange);
  const form = await readForm(request, sent);
  const encoded = form.fields.get("policy");
  if (encoded === undefined) throw new S3Error("AccessDenied", "Access Denied: the form has no signed policy");
  const grant = await signerOf(options, form.fields, encoded);
  enter(grant);
  response.once("close", () => options.requests.fileBytes("in", sent.receivedBytes));
  const named = (value: string) => value.replaceAll("${filename}", () => form.fileName);
  const fields = new Map([...form.fields].map(([name, value]) => [name, named(value)]));
  fields.set("bucket", bucket);
  const policy = parsePolicy(encoded, options.clock.wallMs());
  const key = fields.get("key") ?? "";
  response.locals.files = () => [{ name: prefixOf(bucket) + key }];
  if (key === "") throw new S3Error("InvalidArgument", "Bucket POST must contain a field named 'key'.");
  checkFields(policy, fields);
  await requireBucket(options, { grant, bucket });
  mayAddObject({ grant, bucket, key });
  const acl = fields.get("acl");
  const said = [
    ["content-type", form.fileType ?? ""],
    ...(acl ? [["x-amz-acl", acl] as const] : []),
    ...fields,
  ] as const;
  const headers = { ...fieldsFrom(said, headerFields) };
  refuseUnmet(headers);
  allowLock(options, { grant, bucket, key }, headers);
  await allowPublic(options, { grant, bucket, key, response }, headers);
  const terms = objectTerms(headers, options.settings);
  const tagging = fields.get("tagging");
  const tagged = tagging === undefined ? {} : { tags: tagsOf(parseXml(tagging, taggingDocument).TagSet) };
  const file = whileValid(withinPolicy(form, policy), response);
  // The form around it says how long it is.
  const framing = { ...headers, "content-length": undefined, "transfer-encoding": "chunked" };
  const body = new ObjectBody({ headers: framing, payload: unsignedPayload, signing: undefined, bytes: file });
  const { record } = await options.depot.deposit({
    name: fileNameOf({ bucket, key }),
    body,
    declaredBytes: undefined,
    declaredSha256: undefined,
    terms: { ...terms, attributes: { ...terms.attributes, ...tagged } },
    found: () => body.found,
    preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
    isNewVersion: true,
    bodyAwaited: false,
    ...askedBy({ grant, response }),
    wantBody: () => undefined,
  });
  options.tally.deposited(options.clock.monotonicMs() - beganMs - sent.awaitedMs);
  const version = versionIdFields(options, { grant }, record);
  answer(exchange, { bucket, key, tag: tagOf(record), version }, fields);
}

/** What a form says in place of a header field. */
const headerFields = {
  test: (name: string) => /^(?:cache-control|content-.*|expires|x-amz-.*)$/.test(name) || isTermField(name),
};

/** Who signed the policy, by either version of signatures: older pages have the first. */
async function signerOf(options: S3Options, fields: ReadonlyMap<string, string>, policy: string): Promise<Grant> {
  const refuse = (why: string) => new S3Error("InvalidArgument", `the form's signature ${why}`);
  const credential = fields.get("x-amz-credential");
  const parsed = credential === undefined ? undefined : parseCredential(credential, refuse);
  const accessKey = parsed?.accessKey ?? fields.get("awsaccesskeyid");
  const signature = fields.get(parsed === undefined ? "signature" : "x-amz-signature");
  if (accessKey === undefined || signature === undefined) throw refuse("is missing");
  const known = await options.depot.signer(accessKey);
  if (known === undefined)
    throw new S3Error("InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records.");
  const right =
    parsed === undefined
      ? createHmac("sha1", known.secret).update(policy).digest("base64")
      : signPolicy(known.secret, parsed.scope, policy);
  if (!matches(signature, right))
    throw new S3Error("SignatureDoesNotMatch", "the signature is not the one that this secret and this policy make");
  return known.grant;
}

/** A form is read before it is known who signed it, so its body does not look at the credentials as others do. */
async function* whileValid(file: AsyncIterable<Uint8Array>, { locals: { access } }: Reply): AsyncGenerator<Uint8Array> {
  const endWatch = access?.watch();
  try {
    yield* file;
    await access?.confirm();
  } finally {
    endWatch?.();
  }
}

async function* withinPolicy({ file }: Form, { minBytes, maxBytes }: Policy): AsyncGenerator<Uint8Array> {
  let sizeBytes = 0;
  for await (const piece of file) {
    sizeBytes += piece.byteLength;
    if (sizeBytes > maxBytes)
      throw new S3Error("EntityTooLarge", "Your proposed upload exceeds the maximum allowed size").toDepot();
    yield piece;
  }
  if (sizeBytes < minBytes)
    throw new S3Error("EntityTooSmall", "Your proposed upload is smaller than the minimum allowed size").toDepot();
}

function answer(
  exchange: Exchange,
  {
    bucket,
    key,
    tag,
    version,
  }: {
    readonly bucket: string;
    readonly key: string;
    readonly tag: string;
    readonly version: OutgoingHttpHeaders;
  },
  fields: ReadonlyMap<string, string>,
): void {
  const ETag = `"${tag}"`;
  const redirect = URL.parse(fields.get("success_action_redirect") ?? fields.get("redirect") ?? "");
  if (redirect !== null && /^https?:$/.test(redirect.protocol)) {
    for (const [name, value] of Object.entries({ bucket, key, etag: ETag })) redirect.searchParams.set(name, value);
    return sendNothing(exchange, 303, { ...version, Location: redirect.href, ETag });
  }
  const status = fields.get("success_action_status");
  const path = key.split("/").map(encodeURIComponent).join("/");
  const Location = addressOf(exchange.request, `${exchange.target.path.replace(/\/$/, "")}/${path}`);
  if (status !== "201") return sendNothing(exchange, status === "200" ? 200 : 204, { ...version, Location, ETag });
  const headers = { "Content-Type": "application/xml", ...requestIdField(exchange), ...version, Location, ETag };
  send(exchange, {
    status: 201,
    headers,
    body: plainDocument("PostResponse", { Location, Bucket: bucket, Key: key, ETag }),
  });
}
