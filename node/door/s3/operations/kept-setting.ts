import type { IncomingHttpHeaders } from "node:http";
import { z } from "zod";
import type { FileAttributes } from "../../../catalog/attributes.ts";
import { publicBlocks } from "../../../depot/public-access.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { type S3Code, S3Error } from "../errors.ts";
import { type Operation, prefixOf, requireBucket, type S3Exchange, type S3Options, wholeDepot } from "../exchange.ts";
import { keepBlocks } from "../public/bucket-publication.ts";
import { hasBody, readDocument } from "../read-document.ts";
import { mayChangeBucket } from "../rights.ts";
import type { XmlFields } from "../xml.ts";
import { type DocumentShape, documentShape, flag, group, type Parsed, text, unsupported } from "../xml-shape.ts";
import { changeMark, markedWith } from "./bucket-mark.ts";
import { refusalOfSubresource } from "./unmet-wishes.ts";

// What a bucket keeps as it was put. The blocks of public access hold (`depot/public-access.ts`); the owner of all objects is their client in any case.

interface KeptSetting<Of extends DocumentShape> {
  /** The subresource, and the field among the metadata of the file that marks the bucket. */
  readonly name: string;
  readonly shape: Of;
  /** @throws {S3Error} `MalformedXML` */
  readonly read: (document: Parsed<Of>) => XmlFields;
  /** What `read` returns. */
  readonly schema: z.ZodType<XmlFields>;
  /** Where it was not made. */
  readonly missing: readonly [code: S3Code, message: string];
  /** What holds where the bucket itself says nothing. */
  readonly standing?: (options: S3Options, exchange: S3Exchange) => XmlFields | undefined;
  /** What is to happen before it is changed; without fields it is taken away. */
  readonly before?: (options: S3Options, exchange: S3Exchange, fields: XmlFields) => Promise<void>;
}

/** Its operations: it is told as it was put. */
function kept<Of extends DocumentShape>({
  name,
  shape,
  read,
  schema,
  missing: [code, message],
  standing,
  before,
}: KeptSetting<Of>): Readonly<Record<string, Operation>> {
  const field = fieldOf(name);
  return {
    [`GET ${name}`]: async (options, exchange) => {
      const fields = settingIn(await markedWith(options, exchange), field, schema) ?? standing?.(options, exchange);
      if (fields === undefined) throw new S3Error(code, message, { BucketName: exchange.bucket });
      sendXml(exchange, shape.root, fields);
    },
    [`PUT ${name}`]: async (options, exchange) => {
      const fields = read(await readDocument(options, exchange, shape, mayChangeBucket));
      await before?.(options, exchange, fields);
      await changeSetting(options, exchange, field, JSON.stringify(fields));
      sendNothing(exchange, 200);
    },
    [`DELETE ${name}`]: async (options, exchange) => {
      const { metadata = {} } = await markedWith(options, exchange);
      await before?.(options, exchange, {});
      if (metadata[field] !== undefined) await changeSetting(options, exchange, field, undefined);
      sendNothing(exchange, 204);
    },
  };
}

function fieldOf(name: string): string {
  return `setting-${name.toLowerCase()}`;
}

/** What was kept with a bucket; undefined: nothing, or what a client has written under that name itself. */
export function settingIn<T>({ metadata }: FileAttributes, field: string, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.safeParse(JSON.parse(metadata?.[field] ?? "null")).data;
  } catch {
    return undefined;
  }
}

/** Keeps a text with the bucket; undefined takes it away. */
export async function changeSetting(
  options: S3Options,
  exchange: S3Exchange,
  field: string,
  text: string | undefined,
): Promise<void> {
  const { [field]: _, ...others }: NonNullable<FileAttributes["metadata"]> =
    (await markedWith(options, exchange)).metadata ?? {};
  await changeMark(options, exchange, { metadata: text === undefined ? others : { ...others, [field]: text } });
}

const ownerships = ["BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter"] as const;
const ownershipSchema = z.enum(ownerships);

export const publicAccessBlock = kept({
  name: "publicAccessBlock",
  shape: documentShape(
    "PublicAccessBlockConfiguration",
    Object.fromEntries(publicBlocks.map((block) => [block, flag])),
  ),
  read: (document) => Object.fromEntries(publicBlocks.map((block) => [block, document[block] ?? false])),
  schema: z.record(z.enum(publicBlocks), z.boolean()),
  missing: ["NoSuchPublicAccessBlockConfiguration", "The public access block configuration was not found"],
  standing: ({ depot }, { grant, bucket }) => {
    const blocks = bucket === wholeDepot ? new Set() : depot.publications.blocks(grant, prefixOf(bucket));
    return blocks.size === 0 ? undefined : Object.fromEntries(publicBlocks.map((block) => [block, blocks.has(block)]));
  },
  before: (options, exchange, fields) =>
    keepBlocks(
      options,
      exchange,
      publicBlocks.filter((block) => fields[block] === true),
    ),
});

export const ownershipControls = kept({
  name: "ownershipControls",
  shape: documentShape("OwnershipControls", { Rule: group({ ObjectOwnership: text() }) }),
  read: ({ Rule }) => {
    const ObjectOwnership = ownershipSchema.safeParse(Rule?.ObjectOwnership).data;
    if (ObjectOwnership === undefined)
      throw new S3Error("MalformedXML", `one Rule with an ObjectOwnership is needed: ${ownerships.join(", ")}`);
    return { Rule: { ObjectOwnership } };
  },
  schema: z.object({ Rule: z.object({ ObjectOwnership: ownershipSchema }) }),
  missing: ["OwnershipControlsNotFoundError", "The bucket ownership controls were not found"],
});

/** The same for a new bucket, as metadata of its mark. @throws {S3Error} `InvalidArgument` */
export function ownershipMetadata({
  "x-amz-object-ownership": header,
}: IncomingHttpHeaders): Readonly<Record<string, string>> | undefined {
  if (header === undefined) return undefined;
  const ObjectOwnership = ownershipSchema.safeParse(header).data;
  if (ObjectOwnership === undefined)
    throw new S3Error("InvalidArgument", `x-amz-object-ownership must be one of ${ownerships.join(", ")}`);
  return { [fieldOf("ownershipControls")]: JSON.stringify({ Rule: { ObjectOwnership } }) };
}

/** A setting that can only be what it is: `shape` refuses every other value. */
function onlyAsItIs(name: string, shape: DocumentShape): Readonly<Record<string, Operation>> {
  return {
    [`PUT ${name}`]: async (options, exchange) => {
      await requireBucket(options, exchange);
      if (!hasBody(exchange.request)) throw refusalOfSubresource(`PUT ?${name}`, name);
      await readDocument(options, exchange, shape, mayChangeBucket);
      sendNothing(exchange, 200);
    },
  };
}

// These switch their feature on even when they are empty.
const notification = unsupported("nodes do not announce what becomes of objects", []);
const logging = unsupported("use the audit log of the nodes", []);

/** Switching off what is not there. */
export const switchedOff: Readonly<Record<string, Operation>> = {
  ...onlyAsItIs(
    "accelerate",
    documentShape("AccelerateConfiguration", {
      Status: unsupported("acceleration can only be Suspended", ["", "Suspended"]),
    }),
  ),
  ...onlyAsItIs("logging", documentShape("BucketLoggingStatus", { LoggingEnabled: logging })),
  ...onlyAsItIs(
    "notification",
    documentShape("NotificationConfiguration", {
      TopicConfiguration: notification,
      QueueConfiguration: notification,
      CloudFunctionConfiguration: notification,
      EventBridgeConfiguration: notification,
    }),
  ),
  ...onlyAsItIs(
    "requestPayment",
    documentShape("RequestPaymentConfiguration", { Payer: unsupported("it can only be BucketOwner", ["BucketOwner"]) }),
  ),
};
