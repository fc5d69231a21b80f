/**
 * The S3 operations that get, put and delete a bucket's static website configuration. Index and error pages are
 * supported, redirects are not.
 */

import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { documentShape, group, text, unsupported } from "../../../../s3-format/xml/shape.ts";
import { refuseClosed } from "../../../../service/folders/closed-folders.ts";
import { requirePublish } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { changePublicationIdempotently, publicationOf } from "../../public/bucket-publication.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";

const maxKeyLength = 1024;
const redirect = unsupported("configure redirects in a reverse proxy in front of the nodes");
const websiteDocument = documentShape("WebsiteConfiguration", {
  IndexDocument: group({ Suffix: text(maxKeyLength) }),
  ErrorDocument: group({ Key: text(maxKeyLength) }),
  RedirectAllRequestsTo: redirect,
  RoutingRules: redirect,
});

export async function getWebsite(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { indexPage, errorPage } = publicationOf(options, exchange) ?? {};
  if (indexPage === undefined)
    throw new S3Error("NoSuchWebsiteConfiguration", "The specified bucket does not have a website configuration", {
      BucketName: exchange.bucket,
    });
  if (errorPage !== undefined)
    await refuseClosed(exchange.grant, "the website configuration", [prefixOf(exchange.bucket) + errorPage]);
  sendXml(exchange, "WebsiteConfiguration", {
    IndexDocument: { Suffix: indexPage },
    ErrorDocument: errorPage === undefined ? undefined : { Key: errorPage },
  });
}

/** PutBucketWebsite. This grants no access: the pages are served only if they are also publicly readable. */
export async function putWebsite(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { IndexDocument, ErrorDocument } = await readDocument(options, exchange, websiteDocument, requirePublish);
  const indexPage = IndexDocument?.Suffix;
  if (!indexPage || indexPage.includes("/"))
    throw new S3Error("InvalidArgument", "The IndexDocument Suffix is not well formed");
  await changePublicationIdempotently(options, exchange, {
    indexPage,
    errorPage: ErrorDocument?.Key || null,
  });
  sendEmpty(exchange, 200);
}

export async function deleteWebsite(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  await changePublicationIdempotently(options, exchange, { indexPage: null, errorPage: null });
  sendEmpty(exchange, 204);
}
