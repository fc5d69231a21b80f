/** Checks an object's key. */

import { type FileName, parseFileName } from "../../catalog/model/names.ts";
import { type ObjectName, prefixOf } from "../../catalog/model/object-names.ts";
import { S3Error } from "../errors.ts";

const maxKeyBytes = 1024;

/**
 * Returns the file name of an object.
 * @throws {S3Error} `KeyTooLongError`, `InvalidArgument`; {DepositoError} `invalid-name`
 */
export function fileNameOf({ bucket, key }: ObjectName): FileName {
  if (key === "") throw new S3Error("InvalidArgument", "the key must not be empty");
  if (Buffer.byteLength(key) > maxKeyBytes) throw new S3Error("KeyTooLongError", "Your key is too long");
  return parseFileName(prefixOf(bucket) + key);
}
