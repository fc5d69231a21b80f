/**
 * The minimum permissions that an access key needs for S3 operations with a request document. They are checked before
 * the document is read, so that an unauthorized request costs no parsing. The service still authorizes each change.
 */

import { requireBucketWrite } from "../../../service/folders/buckets.ts";
import { forbidden, requireDeposit, requireFullAccess, requireWrite } from "../../../service/request/permissions.ts";
import { fileNameOf, lookupNameOf, prefixOf, type S3Exchange } from "../exchange.ts";

/** @throws {DepositoError} `forbidden`; `file-not-found` for an object outside the key's folder */
export type RightsCheck = (request: Pick<S3Exchange, "grant" | "bucket" | "key">) => void;

export const requireAddObject: RightsCheck = (request) => requireDeposit(request.grant, fileNameOf(request));

export const requireChangeObject: RightsCheck = (request) => requireWrite(request.grant, lookupNameOf(request));

/** For a document that lists objects. Each object is checked individually later. */
export const requireAnyWrite: RightsCheck = ({ grant }) => {
  if (!grant.may("add")) throw forbidden("only read");
};

export const requireChangeBucket: RightsCheck = ({ grant, bucket }) => requireBucketWrite(grant, prefixOf(bucket));

export const requireChangeRules: RightsCheck = ({ grant }) => requireFullAccess(grant, "change the rules of folders");

export const requirePublish: RightsCheck = ({ grant }) => requireFullAccess(grant, "publish folders");
