/**
 * The S3 operations for small bucket settings: the public access block and ownership controls. Also has stubs for
 * unsupported features, such as logging, which always appear switched off.
 */

import type { IncomingHttpHeaders } from "node:http";
import { type Ownership, ownerships, publicBlocks } from "../../../../catalog/folders/folder.ts";
import { type S3Code, S3Error } from "../../../../s3-format/errors.ts";
import { type DocumentShape, documentShape, flag, group, text, unsupported } from "../../../../s3-format/xml/shape.ts";
import type { XmlFields } from "../../../../s3-format/xml/writer.ts";
import { hasBody } from "../../../transfer/unused-body.ts";
import { requireChangeBucket } from "../../auth/rights.ts";
import { type Operation, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { publicationOf } from "../../public/bucket-publication.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import type { BucketRoute, ByRoute } from "../../route-actions.ts";
import { unsupportedSubresource } from "../unsupported.ts";
import { changeSettings, deleteSetting, readSettings } from "./settings.ts";

const blocksDocument = documentShape(
  "PublicAccessBlockConfiguration",
  Object.fromEntries(publicBlocks.map((block) => [block, flag])),
);

/** Get, put and delete the public access block. `catalog/folders/public-access.ts` enforces it on readers. */
export const publicAccessBlock: ByRoute<BucketRoute, Operation> = {
  "GET publicAccessBlock": async (options, exchange) => {
    const { blocks } = await readSettings(options, exchange);
    if (blocks === undefined)
      throw new S3Error("NoSuchPublicAccessBlockConfiguration", "The public access block configuration was not found", {
        BucketName: exchange.bucket,
      });
    const fields = Object.fromEntries(publicBlocks.map((block) => [block, blocks.includes(block)]));
    sendXml(exchange, blocksDocument.root, fields);
  },
  "PUT publicAccessBlock": async (options, exchange) => {
    const document = await readDocument(options, exchange, blocksDocument, requireChangeBucket);
    await changeSettings(options, exchange, { blocks: publicBlocks.filter((block) => document[block] === true) });
    sendEmpty(exchange, 200);
  },
  "DELETE publicAccessBlock": deleteSetting("blocks"),
};

const ownershipDocument = documentShape("OwnershipControls", { Rule: group({ ObjectOwnership: text() }) });

/**
 * Get, put and delete the ownership controls. A client always owns all its objects, so the only effect is that
 * `BucketOwnerEnforced` disables ACLs.
 */
export const ownershipControls: ByRoute<BucketRoute, Operation> = {
  "GET ownershipControls": async (options, exchange) => {
    const { ownership } = await readSettings(options, exchange);
    if (ownership === undefined)
      throw new S3Error("OwnershipControlsNotFoundError", "The bucket ownership controls were not found", {
        BucketName: exchange.bucket,
      });
    sendXml(exchange, ownershipDocument.root, { Rule: { ObjectOwnership: ownership } });
  },
  "PUT ownershipControls": async (options, exchange) => {
    const { Rule } = await readDocument(options, exchange, ownershipDocument, requireChangeBucket);
    const ownership = ownerships.find((candidate) => candidate === Rule?.ObjectOwnership);
    if (ownership === undefined)
      throw new S3Error("MalformedXML", `one Rule with an ObjectOwnership is needed: ${ownerships.join(", ")}`);
    if (ownership === "BucketOwnerEnforced" && publicationOf(options, exchange)?.isListedByAcl === true)
      throw new S3Error(
        "InvalidBucketAclWithObjectOwnership",
        "BucketOwnerEnforced turns ACLs off, and this bucket has a public ACL: set the bucket's ACL to private first",
      );
    await changeSettings(options, exchange, { ownership });
    sendEmpty(exchange, 200);
  },
  "DELETE ownershipControls": deleteSetting("ownership"),
};

/** Returns the ownership that a CreateBucket request specifies, if any. @throws {S3Error} `InvalidArgument` */
export function parseOwnershipHeader({ "x-amz-object-ownership": header }: IncomingHttpHeaders): Ownership | undefined {
  const ownership = ownerships.find((candidate) => candidate === header);
  if (header === undefined || ownership !== undefined) return ownership;
  throw new S3Error("InvalidArgument", `x-amz-object-ownership must be one of ${ownerships.join(", ")}`);
}

/** Builds the PUT operation for a setting that cannot be changed. `shape` rejects every value except the default. */
function fixedSetting(name: string, shape: DocumentShape): Operation {
  return async (options, exchange) => {
    await requireBucket(options, exchange);
    if (!hasBody(exchange.request)) throw unsupportedSubresource(`PUT ?${name}`, name);
    await readDocument(options, exchange, shape, requireChangeBucket);
    sendEmpty(exchange, 200);
  };
}

// In S3, this element enables its feature even when it is empty, so no value is accepted.
const logging = unsupported("use the nodes' audit log", []);

/** PUT operations that accept a request to disable an unsupported feature, and reject a request to enable it. */
export const fixedSettings: ByRoute<BucketRoute, Operation> = {
  "PUT accelerate": fixedSetting(
    "accelerate",
    documentShape("AccelerateConfiguration", {
      Status: unsupported("acceleration can only be Suspended", ["", "Suspended"]),
    }),
  ),
  "PUT logging": fixedSetting("logging", documentShape("BucketLoggingStatus", { LoggingEnabled: logging })),
  "PUT requestPayment": fixedSetting(
    "requestPayment",
    documentShape("RequestPaymentConfiguration", { Payer: unsupported("it can only be BucketOwner", ["BucketOwner"]) }),
  ),
};

// For unsupported features, the operations below respond as S3 does when the feature was never configured, so that S3
// clients carry on.

/** Builds a GET operation that returns S3's default document for a setting. */
export function getDefaultSetting(root: string, fields: XmlFields = {}): Operation {
  return async (options, exchange) => {
    await requireBucket(options, exchange);
    sendXml(exchange, root, fields);
  };
}

/** Builds a GET operation that fails with S3's own error for a missing configuration. */
export function getMissingSetting(code: S3Code, message: string): Operation {
  return async (options, exchange) => {
    await requireBucket(options, exchange);
    throw new S3Error(code, message, { BucketName: exchange.bucket });
  };
}

/** Handles DELETE for a configuration that cannot exist. Succeeds if the bucket exists. */
export async function deleteMissingSetting(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  sendEmpty(exchange, 204);
}
