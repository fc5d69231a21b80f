import type { IncomingHttpHeaders } from "node:http";
import { type Ownership, ownerships, publicBlocks } from "../../../../catalog/folders/folder.ts";
import { requireChangeBucket } from "../../auth/rights.ts";
import { type S3Code, S3Error } from "../../errors.ts";
import { type Operation, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { hasBody, readDocument } from "../../xml/read-document.ts";
import { type DocumentShape, documentShape, flag, group, text, unsupported } from "../../xml/shape.ts";
import type { XmlFields } from "../../xml/writer.ts";
import { unsupportedSubresource } from "../unsupported.ts";
import { changeSettings, readSettings, removeSetting } from "./settings.ts";

const blocksDocument = documentShape(
  "PublicAccessBlockConfiguration",
  Object.fromEntries(publicBlocks.map((block) => [block, flag])),
);

/** `catalog/folders/public-access.ts` applies the blocks to readers. */
export const publicAccessBlock: Readonly<Record<string, Operation>> = {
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
  "DELETE publicAccessBlock": async (options, exchange) => {
    await removeSetting(options, exchange, "blocks");
    sendEmpty(exchange, 204);
  },
};

const ownershipDocument = documentShape("OwnershipControls", { Rule: group({ ObjectOwnership: text() }) });

/** The client owns all its objects in any case; `BucketOwnerEnforced` turns their ACLs off. */
export const ownershipControls: Readonly<Record<string, Operation>> = {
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
    await changeSettings(options, exchange, { ownership });
    sendEmpty(exchange, 200);
  },
  "DELETE ownershipControls": async (options, exchange) => {
    await removeSetting(options, exchange, "ownership");
    sendEmpty(exchange, 204);
  },
};

/** That of a new bucket. @throws {S3Error} `InvalidArgument` */
export function parseOwnershipHeader({ "x-amz-object-ownership": header }: IncomingHttpHeaders): Ownership | undefined {
  const ownership = ownerships.find((candidate) => candidate === header);
  if (header === undefined || ownership !== undefined) return ownership;
  throw new S3Error("InvalidArgument", `x-amz-object-ownership must be one of ${ownerships.join(", ")}`);
}

/** A setting that can only be what it is: `shape` refuses every other value. */
function fixedSetting(name: string, shape: DocumentShape): Readonly<Record<string, Operation>> {
  return {
    [`PUT ${name}`]: async (options, exchange) => {
      await requireBucket(options, exchange);
      if (!hasBody(exchange.request)) throw unsupportedSubresource(`PUT ?${name}`, name);
      await readDocument(options, exchange, shape, requireChangeBucket);
      sendEmpty(exchange, 200);
    },
  };
}

// These switch their feature on even when they are empty.
const notification = unsupported("nodes do not announce what becomes of objects", []);
const logging = unsupported("use the audit log of the nodes", []);

/** Switching off what is not there. */
export const fixedSettings: Readonly<Record<string, Operation>> = {
  ...fixedSetting(
    "accelerate",
    documentShape("AccelerateConfiguration", {
      Status: unsupported("acceleration can only be Suspended", ["", "Suspended"]),
    }),
  ),
  ...fixedSetting("logging", documentShape("BucketLoggingStatus", { LoggingEnabled: logging })),
  ...fixedSetting(
    "notification",
    documentShape("NotificationConfiguration", {
      TopicConfiguration: notification,
      QueueConfiguration: notification,
      CloudFunctionConfiguration: notification,
      EventBridgeConfiguration: notification,
    }),
  ),
  ...fixedSetting(
    "requestPayment",
    documentShape("RequestPaymentConfiguration", { Payer: unsupported("it can only be BucketOwner", ["BucketOwner"]) }),
  ),
};

// What deposito does not have answers as S3 does where it was never set, so that clients go on.

/** A setting of a bucket that was not made. */
export function getDefaultSetting(root: string, fields: XmlFields = {}): Operation {
  return async (options, exchange) => {
    await requireBucket(options, exchange);
    sendXml(exchange, root, fields);
  };
}

/** A configuration that a bucket lacks, in S3's own words. */
export function getMissingSetting(code: S3Code, message: string): Operation {
  return async (options, exchange) => {
    await requireBucket(options, exchange);
    throw new S3Error(code, message, { BucketName: exchange.bucket });
  };
}

/** Taking away what was never there. */
export async function deleteMissingSetting(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  sendEmpty(exchange, 204);
}
