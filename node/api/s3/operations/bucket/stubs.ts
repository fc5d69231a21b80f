import { type S3Code, S3Error } from "../../errors.ts";
import { type Operation, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import type { XmlFields } from "../../xml/writer.ts";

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
